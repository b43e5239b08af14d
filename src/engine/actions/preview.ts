import { isKeelsonError } from "../../base/errors/index.ts";
import type { ApiResource } from "../../kubernetes/client/index.ts";
import {
  APPLIED_ANNOTATION,
  entryOf,
  equalJson,
  jsonPointer,
  type KubeObject,
  type ManagersMigration,
  stringifyJson,
  unionFields,
  withGivenUp,
  withoutLeaks,
  withoutManagerMarks,
} from "../../kubernetes/object/index.ts";
import { type Cluster, targetOf } from "../cluster.ts";
import type { DesiredObject } from "../desired.ts";
import { bodyOf, desiredTree, initialTree, treeOnto } from "../desired-tree.ts";
import { countToKeep } from "../filled/read-autoscalers.ts";
import type { Scaling } from "../filled/replicas.ts";
import { countPathOf } from "../filled/replicas.ts";
import { identityFor } from "../set.ts";
import { handOverOf } from "./hand-over.ts";
import { rejectIfHeadless } from "./headless.ts";
import { judgingImmutability } from "./immutability.ts";
import { sendDroppingNulls } from "./rejected-nulls.ts";
import { soleOwnershipOf, takeoverOf } from "./takeover.ts";

/** The dependencies of a dry run. */
export interface PreviewPorts extends Pick<Cluster, "client" | "identity"> {
  readonly onWarning?: ((text: string) => void) | undefined;
}

/** The object whose write {@link previewWrite} simulates. */
export interface Previewed {
  readonly desired: DesiredObject;
  readonly resource: ApiResource;
  /** The live object; undefined if it does not exist. */
  readonly live: KubeObject | undefined;
  /** What the engine knows about the workload's autoscalers. By default they are read, if that matters. */
  readonly scaling?: Scaling | undefined;
}

/**
 * Uses dry runs to predict the object's state after it is applied or created. Rejects with the error that the first real
 * write would get.
 */
export async function previewWrite(
  cluster: PreviewPorts,
  { desired, resource, live, scaling }: Previewed,
  signal: AbortSignal,
): Promise<KubeObject> {
  const { client } = cluster;
  const identity = identityFor(cluster.identity, desired.manifest.package !== undefined);
  const { manager } = identity;
  const target = targetOf(desired.ref);
  const options = { fieldManager: manager, dryRun: true, signal } as const;
  const verb = desired.mode === "Reconcile" ? "apply" : "create";
  const dryRun = async (tree: KubeObject): Promise<KubeObject> => {
    const result = await sendDroppingNulls(tree, (sent) =>
      client[verb](resource, target, bodyOf(sent, undefined), options),
    );
    for (const text of result.warnings) cluster.onWarning?.(text);
    return result.object;
  };
  const initial = initialTree(desired, identity);
  if (live === undefined) {
    const created = await dryRun(initial ?? desiredTree(desired, identity));
    rejectIfHeadless(created, desired);
    return created;
  }

  const declared = desiredTree(desired, identity);
  const isFirst =
    desired.manifest.package !== undefined && live.metadata.annotations?.[APPLIED_ANNOTATION] === undefined;
  const handOver = isFirst ? handOverOf(live, { manager, declared }) : undefined;
  const handed = migrated(live, handOver);
  const taken = migrated(handed, takeoverOf(handed, identity));
  const prepared = migrated(taken, soleOwnershipOf(taken, identity, "change"));
  const count = await countToKeep(client, { live: prepared, desired, identity, scaling }, signal);
  const countPath = countPathOf(desired);
  const tree = withGivenUp(prepared, manager, {
    desired: treeOnto(prepared, desired, { identity, isAdopted: false, count }),
    initial,
    countPath,
  });
  const applied = await judgingImmutability(dryRun(tree), { client, desired }, signal);
  rejectIfHeadless(applied, desired);
  if (prepared === live) return applied;

  // A real write has two requests. First, a patch of managedFields takes over fields from other managers. Then the apply
  // drops the taken fields that the manifest lacks. A dry run stores no such patch, so `applied` still has those fields.
  // Remove them here. If there are any, send a second dry run, so that the server fills in their defaults.
  const kept = withGivenUp(prepared, manager, { desired: initial ?? tree, initial: undefined, countPath });
  const unmarked = handOver === undefined ? applied : withoutManagerMarks(applied, declared);
  const rest = withoutTakenFields(unmarked, { prepared, kept, manager });
  if (equalJson(migrated(rest, { managedFields: [] }), migrated(applied, { managedFields: [] }))) return rest;
  const patch = { type: "json", body: replacement(live, rest) } as const;
  try {
    return (await client.patch(resource, target, patch, options)).object;
  } catch (error) {
    if (isKeelsonError(error, "Invalid", "Conflict")) return rest;
    throw error;
  }
}

function migrated(live: KubeObject, migration: Pick<ManagersMigration, "managedFields"> | undefined): KubeObject {
  return migration === undefined
    ? live
    : { ...live, metadata: { ...live.metadata, managedFields: migration.managedFields } };
}

/**
 * Returns `applied` without the fields that an apply would drop after Keelson takes them over from other field managers.
 * `prepared` is the live object with its managedFields as they would be after that transfer. A field is dropped if Keelson
 * is its only owner in `prepared`, and `kept` does not contain it.
 */
function withoutTakenFields(
  applied: KubeObject,
  { prepared, kept, manager }: { readonly prepared: KubeObject; readonly kept: KubeObject; readonly manager: string },
): KubeObject {
  const [before, after] = [prepared, applied].map((object) => entryOf(object, manager, "Apply"));
  const managedFields = (prepared.metadata.managedFields ?? []).map((entry) =>
    entry === before ? (after ?? entry) : entry,
  );
  return withoutLeaks(
    migrated(applied, { managedFields }),
    unionFields(before?.fieldsV1 ?? {}, after?.fieldsV1 ?? {}),
    kept,
  );
}

/** A JSON patch that replaces the content of `live` with `next`, without a resourceVersion precondition. */
function replacement(live: KubeObject, next: KubeObject): string {
  const { resourceVersion: _version, managedFields: _entries, ...metadata } = next.metadata;
  const { metadata: _metadata, ...content } = next;
  return stringifyJson([
    ...Object.keys(live).flatMap((name) => (name in next ? [] : [{ op: "remove", path: jsonPointer([name]) }])),
    ...Object.entries(content).map(([name, value]) => ({ op: "add", path: jsonPointer([name]), value })),
    ...Object.entries(metadata).map(([name, value]) => ({ op: "add", path: jsonPointer(["metadata", name]), value })),
  ]);
}
