// `keelson.dev/prune: confirm` on a descriptor. It is stored in the package's record, because the descriptor is removed with
// its folder. Pure.
import type { PackageRecord } from "../../../history/index.ts";
import { PRUNE_ANNOTATION } from "../../../object/index.ts";
import type { FoundPackage } from "../../../source/index.ts";

interface Source {
  readonly found: FoundPackage | undefined;
  readonly isFollowing: boolean;
}

/** Whether the removal of a package needs a confirmation. Only valid files that the package follows can end that. */
export function confirmsRemoval(
  record: Pick<PackageRecord, "confirmsRemoval">,
  { found, isFollowing }: Source,
): boolean {
  if (found?.kind !== "valid") return record.confirmsRemoval === true;
  return found.annotations?.[PRUNE_ANNOTATION] !== undefined || (!isFollowing && record.confirmsRemoval === true);
}

/** Returns the record with the current mark. */
export function withPruneMark(record: PackageRecord, source: Source): PackageRecord {
  const isMarked = confirmsRemoval(record, source);
  return isMarked === (record.confirmsRemoval === true)
    ? record
    : { ...record, confirmsRemoval: isMarked || undefined };
}
