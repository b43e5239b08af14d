import { describe, expect, it } from "vitest";
import { IS_NIGHTLY } from "../nightly.ts";
import { TEST_SEED } from "../seed.ts";
import { play } from "./history.ts";
import { buildMutants, readRecord } from "./mutants.ts";
import { SCENARIOS } from "./scenario.ts";

const HISTORIES = IS_NIGHTLY ? 10_000 : 50;

describe("the pure core of the life cycle", { timeout: IS_NIGHTLY ? 1_800_000 : 180_000 }, () => {
  it(`keeps its promises in ${HISTORIES} random histories`, () => {
    const counts = new Map<string, number>();
    const short = Object.keys(SCENARIOS).map((_, at) => at + 1);
    const seeds = [...short, ...Array.from({ length: HISTORIES }, (_, at) => TEST_SEED + at)];

    const failures = seeds.flatMap((seed) => {
      const failure = play(seed, counts);
      return failure === undefined ? [] : `tools/life-cycle --show ${seed}: ${failure.message}`;
    });

    expect(failures).toEqual([]);
    expect(Object.keys(SCENARIOS).filter((kind) => !counts.has(`scenario ${kind}`))).toEqual([]);
  });

  it("fails a history without any one of its rules", () => {
    const { mutants, playWith } = buildMutants();
    const record = readRecord();

    const unnoticed = mutants.filter((mutant) => !(mutant in record && playWith(mutant, record[mutant]!)));

    expect(unnoticed, "run tools/life-cycle --rules").toEqual([]);
    expect([...new Set(Object.values(record))].filter((seed) => playWith("none", seed))).toEqual([]);
  });
});
