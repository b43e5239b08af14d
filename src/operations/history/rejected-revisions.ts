import { ifUnreadable, type RevisionSummary } from "../../history/index.ts";
import { controlOf, type HistoryPorts, storeOf } from "./history-ports.ts";
import { wasRejected } from "./stored-version.ts";

/**
 * Finds the add-on versions in these revisions that were rolled back automatically. Returns the add-ons' names by revision
 * number, and omits revisions that have no such version.
 */
export async function findRejectedRevisions(
  ports: HistoryPorts,
  revisions: readonly RevisionSummary[],
): Promise<ReadonlyMap<number, readonly string[]>> {
  const { rejected } = await controlOf(ports);
  const found = new Map<number, readonly string[]>();
  if (rejected === undefined) return found;
  for (const summary of revisions) {
    const members = await storeOf(ports).members(summary.revision, ports.signal).catch(ifUnreadable);
    if (members === undefined) continue;
    const addons = [...rejected].flatMap(([name, own]) => (wasRejected({ name, members, summary }, own) ? name : []));
    if (addons.length > 0) found.set(summary.revision, addons);
  }
  return found;
}
