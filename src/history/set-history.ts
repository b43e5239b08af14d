// Selects the revisions that are shown in an add-on set's history. Pure. Two kinds of stored revision are hidden:
// - One source change can create several revisions, for example if part of it waits for a hook. Only the last is shown.
// - An old revision may be kept only because it contains an earlier version of one add-on.
import { NO_CHANGE } from "./addon-changes.ts";
import type { RevisionSummary } from "./revision.ts";

/** The cause of a revision that has no predecessor. */
export const FIRST_REVISION = "first revision";

/**
 * Merges the revisions that one source change caused into one history entry. Each entry is a copy of the change's last
 * revision, with the counts and causes of all its revisions. Returns the entries oldest first.
 */
export function changesOfSet(
  all: readonly RevisionSummary[],
  pinned: ReadonlySet<number> = new Set(),
): readonly RevisionSummary[] {
  const changes: RevisionSummary[] = [];
  for (const each of all) {
    const last = changes.at(-1);
    if (each.continues === true && last?.revision === each.revision - 1 && !pinned.has(last.revision))
      changes[changes.length - 1] = joined(last, each);
    else changes.push(each);
  }
  return changes;
}

/** The number of the oldest revision that belongs to one of the last `limit` source changes. */
export function oldestListed(all: readonly RevisionSummary[], limit: number): number {
  const expired = changesOfSet(all).at(-limit - 1);
  return (expired?.revision ?? 0) + 1;
}

/**
 * The revisions to list: one for each of the last `--revisions` source changes, plus the pinned revisions. The value of
 * `--revisions` is read from the newest revision's `limit`. Earlier Keelson releases stored no `limit` and listed every
 * revision, so all revisions are listed if `limit` is missing.
 */
export function listedRevisions(
  all: readonly RevisionSummary[],
  pinned: ReadonlySet<number>,
): readonly RevisionSummary[] {
  const oldest = oldestListed(all, all.at(-1)?.limit ?? all.length);
  return changesOfSet(all, pinned).filter(({ revision }) => revision >= oldest || pinned.has(revision));
}

function joined(first: RevisionSummary, next: RevisionSummary): RevisionSummary {
  const causes = new Set([first.cause, next.cause].flatMap((cause) => cause.split("; ")));
  causes.delete(NO_CHANGE);
  return {
    ...next,
    cause: causes.has(FIRST_REVISION) ? FIRST_REVISION : [...causes].join("; ") || NO_CHANGE,
    added: first.added + next.added,
    changed: first.changed + next.changed,
    removed: first.removed + next.removed,
  };
}
