import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { IS_NIGHTLY } from "../nightly.ts";
import { TEST_SEED } from "../seed.ts";
import type { History } from "./history.ts";
import type * as entry from "./machine/compared-program.ts";
import { VirtualMachine } from "./machine/virtual-machine.ts";
import { play } from "./play.ts";

const STORED: History[] = Object.values(JSON.parse(readFileSync(new URL("regressions.json", import.meta.url), "utf8")));
const EVERY = Math.floor(STORED.length / (IS_NIGHTLY ? 40 : 4));

it("caches only the choices and the views of packages that it would derive again", { timeout: 900_000 }, async () => {
  const machine = new VirtualMachine("test/simulation/machine/compared-program.ts");

  for (const history of STORED.filter((_, at) => (at + TEST_SEED) % EVERY === 0))
    expect(await play({ machine, history, skips: () => false, log: () => {} })).toBeUndefined();

  const { choices, views, difference } = (machine.program as typeof entry).compared;
  expect(difference).toBeUndefined();
  expect(Math.min(choices, views)).toBeGreaterThan(100);
});
