import { afterEach, expect, it, vi } from "vitest";
import { SteadyAddons } from "../../src/addons/cycle/steady-addons.ts";
import { type Choice, choose, type Requests } from "../../src/addons/decide/index.ts";
import { IS_NIGHTLY } from "../nightly.ts";
import { TEST_SEED } from "../seed.ts";
import { Cluster } from "./cluster.ts";
import { play } from "./history.ts";
import { SCENARIOS } from "./scenario.ts";

const HISTORIES = IS_NIGHTLY ? 1_000 : 20;

afterEach(() => vi.restoreAllMocks());

it("counts an add-on as steady only while a full choice finds nothing to do", { timeout: 600_000 }, () => {
  const steady = new SteadyAddons();
  const cached: Choice[] = [];
  let last: { of: Requests; text: string; requests: Requests } | undefined;
  const { situation: situationOf } = Cluster.prototype;
  const spy = vi.spyOn(Cluster.prototype, "situation").mockImplementation(function (this: Cluster, timers) {
    const real = situationOf.call(this, timers);
    // The generator changes its requests in place. The daemon gets new ones with each change.
    const text = JSON.stringify(real.requests, (_, each) =>
      each instanceof Map || each instanceof Set ? [...each] : each,
    );
    if (last?.of !== real.requests || last.text !== text)
      last = { of: real.requests, text, requests: { ...real.requests } };
    const situation = { ...real, requests: last.requests };
    for (const [name, addon] of situation.state.addons) {
      const choice = choose(situation, { name, addon });
      if (steady.has(situation, { name, addon })) cached.push(choice);
      steady.note(situation, { name, addon }, choice);
    }
    return real;
  });
  const short = Object.keys(SCENARIOS).map((_, at) => at + 1);

  for (const seed of [...short, ...Array.from({ length: HISTORIES }, (_, at) => TEST_SEED + at)]) {
    play(seed);
    spy.mockClear();
  }

  const current = JSON.stringify({ reason: { kind: "current" } });
  expect(cached.find((choice) => JSON.stringify(choice) !== current)).toBeUndefined();
  expect(cached.length).toBeGreaterThan(10_000);
});
