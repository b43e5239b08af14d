// Chooses the target revision of `keelson rollback ADDON`. Pure.
import { VERSIONS_PER_ADDON } from "../../history/index.ts";
import type { Digest } from "../../object/index.ts";
import { outcomeOf } from "./addon-history.ts";
import type { AddonInRevision } from "./addon-lineage.ts";
import { hasRun, storedVersionOf } from "./stored-version.ts";

/** The inputs for choosing the target, other than the add-on's history. */
export interface TargetFacts {
  /** The revision that the add-on is pinned to or, without a pin, the first revision with its newest stored version. */
  readonly latest: number;
  /** The add-on has a newer version that is not in any revision yet. */
  readonly hasNewer: boolean;
  /** Whether a version was rolled back automatically. `name` is the add-on's name at the time of that version. */
  readonly isRejected: (name: string, version: Digest) => boolean;
}

/** The revision of the last version that ran before the newest version; undefined if there is none. */
export function rollbackTarget(stored: readonly AddonInRevision[], facts: TargetFacts): number | undefined {
  const { latest, hasNewer, isRejected } = facts;
  const versions = [...stored.entries()].filter(
    ([, { change, summary }]) => change !== undefined && summary.revision <= latest,
  );
  const found = (hasNewer ? versions : versions.slice(0, -1)).findLast(([at, { name, members }]) => {
    // Allow the running version even if it was rejected: a user may have resumed it.
    const isRunning = hasNewer && at === versions.at(-1)?.[0];
    const isAllowed = isRunning || !isRejected(name, storedVersionOf(name, members));
    return hasRun(members) && isApplied(stored, at) && !isContinued(stored, at) && isAllowed;
  });
  return found?.[1].summary.revision;
}

/**
 * Whether the source returned to the version at `stored[at]` before any other version ran. If so, that version was never
 * replaced.
 */
function isContinued(stored: readonly AddonInRevision[], at: number): boolean {
  const later = [...stored.entries()].filter(([index, { change }]) => index > at && change !== undefined);
  const returned = later.findIndex(
    ([index, { members }]) => hasRun(members) && outcomeOf(stored, index) !== "abandoned",
  );
  const [before, after] = [stored[at], later[returned]?.[1]].map(
    (each) => each && storedVersionOf(each.name, each.members),
  );
  return returned > 0 && before === after;
}

/**
 * Whether a version between `target` and `latest` may have expired from the history. Only an add-on's last few versions are
 * kept, so an older revision may remain only because another add-on needs it.
 */
export function maySkipVersion(stored: readonly AddonInRevision[], target: number, latest: number): boolean {
  const since = stored.filter(({ summary }) => summary.revision >= target);
  const ran = since.filter((each) => each.change !== undefined && isApplied(stored, stored.indexOf(each)));
  const between = since.filter(({ summary }) => summary.revision <= latest);
  return ran.length > VERSIONS_PER_ADDON && between.length <= latest - target;
}

function isApplied(stored: readonly AddonInRevision[], at: number): boolean {
  return !["pending", "abandoned"].includes(outcomeOf(stored, at));
}
