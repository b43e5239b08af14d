// Reads and changes the lists of rejected versions. The lists are stored by add-on name, but a version is identified by its
// digests alone. It therefore stays blocked, or resumed, however its add-on is renamed. Pure.
import type { Rejections } from "./control.ts";

/** The digests of rejected versions. */
export interface Verdicts {
  /** The versions that are blocked. */
  readonly rejected: readonly string[];
  /** The versions that a user has allowed again with `keelson resume`. */
  readonly resumed: readonly string[];
}

/**
 * Merges lists of rejected versions. They can disagree only if an earlier Keelson release wrote them. The version then counts
 * as resumed, because it may be running.
 */
export function verdictsOf(lists: Iterable<Rejections> = []): Verdicts {
  const all = [...lists];
  const resumed = new Set(all.flatMap(({ rejected, barred }) => rejected.filter((each) => !barred?.includes(each))));
  return {
    rejected: all.flatMap(({ barred = [] }) => barred.filter((each) => !resumed.has(each))),
    resumed: [...resumed],
  };
}

/** Blocks the `digests`, except those that are `allowed`, in every list that has them. Returns only those lists. */
export function blocking(
  lists: Iterable<readonly [addon: string, Rejections]>,
  digests: readonly string[],
  allowed: readonly string[],
): readonly (readonly [addon: string, Rejections])[] {
  return [...lists]
    .filter(([, { rejected, barred = [] }]) => [...rejected, ...barred].some((each) => digests.includes(each)))
    .map(([addon, list]) => {
      const isBlocked = (each: string): boolean | undefined =>
        digests.includes(each) ? !allowed.includes(each) : list.barred?.includes(each);
      return [addon, { ...list, barred: list.rejected.filter(isBlocked) }];
    });
}
