import { isKeelsonError } from "../../errors/index.ts";
import { explainDrift, type KubeObject } from "../../object/index.ts";
import { type Cluster, targetOf } from "../cluster.ts";
import type { DesiredObject } from "../desired.ts";
import { reportedDrift } from "../reported-drift.ts";
import { describeDrift } from "../step.ts";

/**
 * Describes the drift of an object that a watch reported as deleted, if the object still exists. A watch also reports a
 * deletion if a client replaces the object without our label, as kubeadm and `kubectl replace` do. That event has the old
 * object, and our apply removes the client from managedFields, so only a read before the apply can name it.
 */
export async function driftOfReplaced(
  { client, identity, mask }: Cluster,
  { desired, tree }: { readonly desired: DesiredObject; readonly tree: KubeObject },
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (desired.resource === undefined) return [];
  try {
    const live = await client.get(desired.resource, targetOf(desired.ref), { signal });
    const fields = explainDrift(live, tree, identity.manager, mask?.()).filter(
      ({ kind, path }) => kind === "changed" || (kind === "removed" && !path.startsWith("metadata")),
    );
    // Fields with a known manager come first, because the description is cut after a few.
    const named = fields.toSorted((a, b) => Number(a.owner === undefined) - Number(b.owner === undefined));
    return fields.length === 0 ? [] : [`drift: ${describeDrift(reportedDrift(named))}`];
  } catch (error) {
    if (!isKeelsonError(error, "NotFound", "NamespaceNotFound", "Forbidden")) throw error;
    return [];
  }
}
