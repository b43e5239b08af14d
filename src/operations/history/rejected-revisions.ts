import { controlOf, type HistoryPorts, storeOf } from "./history-ports.ts";
import { ifUnreadable, storedVersionOf } from "./stored-version.ts";

/**
 * Finds the add-on versions in these revisions that were rolled back automatically. Returns the add-ons' names by revision
 * number, and omits revisions that have no such version.
 */
export async function findRejectedRevisions(
  ports: HistoryPorts,
  revisions: readonly number[],
): Promise<ReadonlyMap<number, readonly string[]>> {
  const { rejected } = await controlOf(ports);
  const found = new Map<number, readonly string[]>();
  if (rejected === undefined) return found;
  for (const revision of revisions) {
    const members = await storeOf(ports).members(revision, ports.signal).catch(ifUnreadable);
    const addons = [...rejected].flatMap(([addon, { versions }]) =>
      versions?.includes(storedVersionOf(addon, members ?? new Map())) ? addon : [],
    );
    if (addons.length > 0) found.set(revision, addons);
  }
  return found;
}
