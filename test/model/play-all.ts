import { TEST_SEED } from "../seed.ts";

/**
 * Calls `play` for `count` seeds, with `lanes` concurrent workers. A worker stops at its first failure. Throws all failures
 * together at the end.
 */
export async function playAll(count: number, lanes: number, play: (seed: number) => Promise<void>): Promise<void> {
  const seeds = Array.from({ length: count }, (_, index) => TEST_SEED + index);
  const lane = async () => {
    for (let seed = seeds.shift(); seed !== undefined; seed = seeds.shift()) await play(seed);
  };
  const failures = (await Promise.allSettled(Array.from({ length: lanes }, lane))).filter(
    (each) => each.status === "rejected",
  );
  if (failures.length > 0) throw new AggregateError(failures.map(({ reason }) => reason));
}
