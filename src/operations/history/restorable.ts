import { KeelsonError } from "../../errors/index.ts";
import { type Revision, unservedKinds, whyIncomplete } from "../../history/index.ts";
import type { HistoryPorts } from "./history-ports.ts";

/**
 * Checks that `addon`, or all add-ons, can be rolled back to a revision. The revision must contain all their objects, and
 * the API server must still serve the objects' kinds. Kinds that were already unavailable when the revision was stored are
 * ignored.
 *
 * @throws KeelsonError `Refused` if the rollback is not possible
 */
export async function requireRestorable(
  { client, signal }: HistoryPorts,
  target: Revision,
  addon: string | undefined,
): Promise<void> {
  const { revision, contents, unserved: never = [] } = target;
  const refusal = (why: string): KeelsonError =>
    new KeelsonError("Refused", `rollback ${revision}: ${why}; nothing was changed`, {
      object: `revision ${revision}`,
    });
  const lack = whyIncomplete(target, addon);
  if (lack !== undefined) throw refusal(`${lack}: roll back single add-ons that had no error, or restore the files`);
  const lost = (await unservedKinds(contents, client.discovery, signal)).filter((kind) => !never.includes(kind));
  if (lost.length > 0)
    throw refusal(`the API server no longer serves ${lost.join(", ")}, so the revision cannot be applied`);
}
