import { KeelsonError } from "../../errors/index.ts";
import { type Revision, unservedKinds, whyIncomplete } from "../../history/index.ts";
import type { HistoryPorts } from "./history-ports.ts";

/**
 * Checks that `addon`, or the whole set, can be rolled back to a revision: the revision is complete, and the API server still
 * serves its kinds. Ignores kinds that were not served when the revision was stored.
 *
 * @throws KeelsonError `Refused` if it cannot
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
