import { expect, test } from "vitest";
import { volumeLagOf } from "./shared-source.ts";

/** One revision for each directory, a minute apart, starting at minute 1. */
const revisionsOf = (directories: string) =>
  [...directories].map((digest, at) => ({ revision: at + 1, digest, time: new Date((at + 1) * 60_000).toISOString() }));

test.each([
  ["has the newest files", "ab", "b", 0, 2.5, undefined],
  ["has newer files", "ab", "c", 2.1, 2.5, undefined],
  ["has older files that no revision knows", "ab", "c", 1.5, 2.5, "expired"],
  ["has files that were just superseded", "ab", "a", 0, 4.9, 1],
  ["has files that were just reverted", "aba", "b", 0, 3.5, 2],
  ["has the files that the cluster has returned to", "aba", "a", 0, 3.5, undefined],
  ["still has the older files after three minutes", "abb", "a", 0, 5.1, undefined],
  ["got older files after the newest were applied", "ab", "a", 2.1, 2.5, undefined],
])("the lag of a Pod that %s", (_, directories, directory, arrived, now, own) => {
  const times = { arrivedAt: arrived * 60_000, now: now * 60_000 };

  expect(volumeLagOf({ directory, revisions: revisionsOf(directories), ...times })?.own).toBe(own);
});

test("a Pod lags if the last leader applied other files and stored no revision", () => {
  const unrecorded = { after: 1, addons: ["db"], files: { digest: "new", at: 90_000 } };
  const input = { directory: "a", revisions: revisionsOf("a"), unrecorded, arrivedAt: 0, now: 100_000 };

  expect(volumeLagOf({ ...input, files: "old" })).toMatchObject({ newest: 1, unrecorded: ["db"] });
  expect(volumeLagOf({ ...input, files: "new" })).toBeUndefined();
});
