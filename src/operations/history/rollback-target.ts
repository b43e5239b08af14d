// Chooses the target revision of `keelson rollback ADDON`. Pure.

import type { Rejections } from "../../controllers/addon/index.ts";
import { fillsHistory } from "../../history/index.ts";
import { isLongRunning, parseRefKey } from "../../object/index.ts";
import { outcomeOf } from "./addon-history.ts";
import type { AddonInRevision } from "./addon-lineage.ts";
import { hasRun, storedVersionOf, versionOfEntries, wasRejected } from "./stored-version.ts";

/** The inputs for choosing the target, other than the add-on's history. */
export interface TargetFacts {
  /**
   * The revision to search back from: the last one that changed the add-on. If the add-on is pinned to a revision, later
   * revisions are ignored.
   */
  readonly latest: number;
  /** True if the add-on has a newer version that is not in any revision yet. */
  readonly hasNewer: boolean;
  /** True if no object of that version can be applied yet, for example because its render or a pre hook has failed. */
  readonly isNewerBlocked?: boolean;
  /** The versions that were rolled back automatically, under any name. */
  readonly rejected: readonly Rejections[];
}

/** The revision of the last version that ran before the newest version; undefined if there is none. */
export function rollbackTarget(stored: readonly AddonInRevision[], facts: TargetFacts): number | undefined {
  const { latest, hasNewer, isNewerBlocked, rejected } = facts;
  const versions = [...stored.entries()].filter(
    ([, { change, summary }]) => change !== undefined && summary.revision <= latest,
  );
  const newest = versions.at(-1)?.[1];
  const undone = isNewerBlocked ? undefined : newest;
  const isUnusable = (version: AddonInRevision): boolean =>
    rejected.some((each) => wasRejected(version, each)) ||
    isUnfinishedCopy(stored, version) ||
    restoresStuckWorkloads(stored, version, newest);
  const found = (hasNewer ? versions : versions.slice(0, -1)).findLast(([at, version]) => {
    // Skip unusable versions, except the version that is running now. A user may have
    // deliberately restored that version with `keelson resume`.
    const isRunning = hasNewer && at === versions.at(-1)?.[0];
    const isAllowed = (isRunning || !isUnusable(version)) && !isPartOf(version, undone);
    return canRestore(version.members) && isApplied(stored, at) && !isContinued(stored, at, isUnusable) && isAllowed;
  });
  return found?.[1].summary.revision;
}

/**
 * Whether a version was stored while the next one was being copied: the edits continued at once, and changed no object a second
 * time.
 */
function isUnfinishedCopy(stored: readonly AddonInRevision[], version: AddonInRevision): boolean {
  const at = stored.indexOf(version);
  const nextAt = stored.findIndex(({ change }, index) => index > at && change !== undefined);
  const [before, next] = [stored[at - 1], stored[nextAt]];
  const isInBurst = version.summary.revision > (next?.summary.continuedEdits?.[next.name] ?? Infinity);
  return (
    isInBurst &&
    [...version.members].every(([key, { digest }]) =>
      [before, next].some((each) => each?.all.get(key)?.digest === digest),
    )
  );
}

/**
 * Whether a rollback from `newest` would change workloads, although those of this version never ran. If the workloads are the
 * same, the rollback only undoes an edit of other objects.
 */
function restoresStuckWorkloads(
  stored: readonly AddonInRevision[],
  version: AddonInRevision,
  newest: AddonInRevision | undefined,
): boolean {
  const at = stored.indexOf(version);
  const last = stored[stored.findIndex(({ change }, index) => index > at && change !== undefined) - 1];
  if (last?.summary.stuckWorkloads?.includes(last.name) !== true) return false;
  return [...last.members].some(
    ([key, { digest }]) => isLongRunning(parseRefKey(key)) && newest?.all.get(key)?.digest !== digest,
  );
}

/** Whether a revision has only a part of the `newest` version, because the other objects waited for a dependency. */
function isPartOf({ summary, name, members, all }: AddonInRevision, newest: AddonInRevision | undefined): boolean {
  const awaited = summary.awaited?.[name];
  if (awaited === undefined || newest === undefined) return false;
  // An object that has since moved in or out makes no new version.
  const unmoved = [...newest.all].filter(([key]) => (all.has(key) ? members : newest.members).has(key));
  return awaited === (newest.summary.awaited?.[newest.name] ?? versionOfEntries(unmoved));
}

/**
 * Whether the add-on returned to the version at `stored[at]`, with no usable version in between. For example, the source
 * went from A to B and back to A, but B was never applied, or was rolled back automatically.
 */
function isContinued(
  stored: readonly AddonInRevision[],
  at: number,
  isUnusable: (version: AddonInRevision) => boolean,
): boolean {
  const later = [...stored.entries()].filter(([index, { change }]) => index > at && change !== undefined);
  const returned = later.findIndex(
    ([index, each]) => canRestore(each.members) && outcomeOf(stored, index) !== "abandoned" && !isUnusable(each),
  );
  // Take the version's digest from the last revision that contains it, not from the first (`stored[at]`). The two digests
  // differ if an object moved to another add-on in between, because such a move does not create a new version.
  const last = stored[(later[0]?.[0] ?? 0) - 1];
  const [before, after] = [last, later[returned]?.[1]].map((each) => each && storedVersionOf(each.name, each.members));
  return returned > 0 && before === after;
}

/**
 * Whether a version between `target` and `latest` may be missing because its revisions have expired. A rollback to `target`
 * would then go back further than the user expects.
 *
 * The history keeps only an add-on's last few versions, and none once the add-on is uninstalled. But an old revision
 * survives if another add-on needs it. For example, revision 3 may be kept for another add-on while 4 to 9 expire.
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
  return (isUninstalled || fillsHistory(ran.slice(1))) && between.length <= latest - target;
}

/**
 * Whether a rollback to this version could change anything. It cannot if all objects have the mode EnsureExists, because
 * Keelson never updates such objects. A chart's `crds/` do not count: while its pre hooks run, they have the next version's mode.
 */
function canRestore(members: AddonInRevision["members"]): boolean {
  return hasRun(
    new Map([...members].filter(([, entry]) => ![entry.mode, entry.package?.mode].includes("EnsureExists"))),
  );
}

function isApplied(stored: readonly AddonInRevision[], at: number): boolean {
  return !["pending", "abandoned"].includes(outcomeOf(stored, at));
}
