// Chooses the target revision of `keelson rollback ADDON`. Pure.

import type { Rejections } from "../../controllers/addon/index.ts";
import { VERSIONS_PER_ADDON } from "../../history/index.ts";
import { outcomeOf } from "./addon-history.ts";
import type { AddonInRevision } from "./addon-lineage.ts";
import { hasRun, storedVersionOf, wasRejected } from "./stored-version.ts";

/** The inputs for choosing the target, other than the add-on's history. */
export interface TargetFacts {
  /**
   * The revision to search back from. If the add-on is pinned, the pinned revision. Otherwise, the revision that introduced
   * its newest stored version.
   */
  readonly latest: number;
  /** True if the add-on has a newer version that is not in any revision yet. */
  readonly hasNewer: boolean;
  /** The versions that were rolled back automatically, under any name that the add-on has had. */
  readonly rejected: readonly Rejections[];
}

/** The revision of the last version that ran before the newest version; undefined if there is none. */
export function rollbackTarget(stored: readonly AddonInRevision[], facts: TargetFacts): number | undefined {
  const { latest, hasNewer, rejected } = facts;
  const versions = [...stored.entries()].filter(
    ([, { change, summary }]) => change !== undefined && summary.revision <= latest,
  );
  const found = (hasNewer ? versions : versions.slice(0, -1)).findLast(([at, version]) => {
    // Allow the running version even if it was once rolled back automatically. A user may since have restored it with
    // `keelson resume`.
    const isRunning = hasNewer && at === versions.at(-1)?.[0];
    const isAllowed = isRunning || !rejected.some((each) => wasRejected(version, each));
    return canRestore(version.members) && isApplied(stored, at) && !isContinued(stored, at) && isAllowed;
  });
  return found?.[1].summary.revision;
}

/**
 * Whether the version at `stored[at]` was never really replaced: the source changed, but changed back to this version
 * before any other version ran.
 */
function isContinued(stored: readonly AddonInRevision[], at: number): boolean {
  const later = [...stored.entries()].filter(([index, { change }]) => index > at && change !== undefined);
  const returned = later.findIndex(
    ([index, { members }]) => canRestore(members) && outcomeOf(stored, index) !== "abandoned",
  );
  // Compare with the last revision before the next change, not with `stored[at]`. In between, an object may have moved to
  // another add-on, which does not count as a new version.
  const last = stored[(later[0]?.[0] ?? 0) - 1];
  const [before, after] = [last, later[returned]?.[1]].map((each) => each && storedVersionOf(each.name, each.members));
  return returned > 0 && before === after;
}

/**
 * Whether a rollback to `target` may skip a newer version that has expired from the history. The history keeps only an
 * add-on's last few versions, and none once the add-on is uninstalled. An older revision can still survive because another
 * add-on needs it. The versions after that revision are then missing.
 */
export function maySkipVersion(
  stored: readonly AddonInRevision[],
  target: number,
  latest: number,
  isUninstalled = false,
): boolean {
  const since = stored.filter(({ summary }) => summary.revision >= target);
  const ran = since
    .filter((each) => each.change !== undefined && each.members.size > 0 && isApplied(stored, stored.indexOf(each)))
    .map(({ name, members }) => storedVersionOf(name, members))
    .filter((version, at, all) => version !== all[at + 1]);
  const between = since.filter(({ summary }) => summary.revision <= latest);
  return (isUninstalled || ran.length > VERSIONS_PER_ADDON) && between.length <= latest - target;
}

/** Whether a rollback to this version could have an effect. An EnsureExists object is never updated. */
function canRestore(members: AddonInRevision["members"]): boolean {
  return (
    hasRun(members) &&
    [...members.values()].some((entry) => ![entry.mode, entry.package?.mode].includes("EnsureExists"))
  );
}

function isApplied(stored: readonly AddonInRevision[], at: number): boolean {
  return !["pending", "abandoned"].includes(outcomeOf(stored, at));
}
