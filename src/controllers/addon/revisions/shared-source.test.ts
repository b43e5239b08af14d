import { expect, test } from "vitest";
import { volumeLagOf } from "./shared-source.ts";

/** One revision for each directory, a minute apart, starting at minute 1. */
const revisionsOf = (directories: string) =>
  [...directories].map((digest, at) => ({ revision: at + 1, digest, time: new Date((at + 1) * 60_000).toISOString() }));

test.each([
  ["has the newest files", "ab", "b", 0, 2.5, undefined],
  ["has files that no revision knows", "ab", "c", 0, 2.5, undefined],
  ["has files that were just superseded", "ab", "a", 0, 4.9, 1],
  ["has files that were just reverted", "aba", "b", 0, 3.5, 2],
  ["has the files that the cluster has returned to", "aba", "a", 0, 3.5, undefined],
  ["still has the older files after three minutes", "abc", "a", 0, 5.1, undefined],
  ["has started with older files", "ab", "a", 2.1, 2.5, undefined],
])("the lag of a Pod that %s", (_, directories, directory, started, now, own) => {
  const times = { startedAt: started * 60_000, now: now * 60_000 };

  expect(volumeLagOf({ directory, revisions: revisionsOf(directories), ...times })?.own).toBe(own);
});
