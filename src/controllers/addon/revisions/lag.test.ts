import { describe, expect, it, vi } from "vitest";
import { ManualClock } from "../../../async/index.ts";
import { ChangeLog, silentLogger } from "../../../log/index.ts";
import { LagCheck } from "./lag.ts";

function setUp(options = {}) {
  const [clock, onEnd] = [new ManualClock(), vi.fn()];
  const findLag = vi.fn(async ({ files }: { files: string }, _: AbortSignal, isChanging: boolean) => {
    const own = files === "old" ? 1 : isChanging && "changing";
    return own ? { own, newest: 2, node: "cp-2", has: "newest" } : undefined;
  });
  const lag = new LagCheck({
    nodes: { findLag },
    store: { load: async (revision: number) => ({ revision }) },
    read: (_: string, request: () => unknown) => request(),
    log: silentLogger,
    changeLog: new ChangeLog(silentLogger),
    signal: new AbortController().signal,
    settleMs: 2_000,
    clock,
    onEnd,
    ...options,
  } as never);
  const write = (files: string, agoMs = 0) =>
    lag.take({ files, snapshot: { lastChange: { at: clock.monotonic() - agoMs } } } as never);
  return { lag, clock, onEnd, write, findLag };
}

it.each([
  ["the newest revision's", "a", [], undefined],
  ["another", "b", [], { revision: { revision: 2 }, unrecorded: [] }],
  ["the newest revision's, and later changes ran", "a", ["dns/"], { revision: { revision: 2 }, unrecorded: ["dns/"] }],
])(
  "decides whether the copy of an unavailable source lags if its commit is %s",
  async (_, digest, addons, expected) => {
    const newest = { revision: 2, artifact: { digest: "a" } };
    const store = { list: async () => [newest], load: async () => ({ revision: 2 }) };
    const { lag } = setUp({
      nodes: undefined,
      store,
      usesRevisions: true,
      unrecorded: { stored: { after: 2, addons } },
    });

    await lag.take({ snapshot: { artifact: { digest }, failure: { message: "down" } } } as never);

    expect(lag.lag).toEqual(expected && { ...expected, reason: expect.stringContaining("revision 2 stays active") });
  },
);

describe("files that look new", () => {
  it.each([
    ["they have settled", {}, 10_000],
    ["there is no settle time", { settleMs: undefined }, 0],
  ])("do not lag if %s", async (_, options, agoMs) => {
    const { lag, write } = setUp(options);

    await write("new", agoMs);

    expect([lag.isKnown, lag.lag]).toEqual([true, undefined]);
  });

  it("lag for the rest of the settle time", async () => {
    const { lag, clock, onEnd, write } = setUp();
    await write("new", 500);
    await lag.check();

    await clock.advance(9_499);
    expect(lag.lag).toMatchObject({ revision: { revision: 2 }, reason: expect.stringContaining("still changing") });
    await clock.advance(1);
    expect(lag.lag).toBeUndefined();
    expect(onEnd).toHaveBeenCalledOnce();
  });

  it("count as changing until a comparison with the other nodes succeeds", async () => {
    const { lag, clock, write, findLag } = setUp();
    await write("new", 9_000);
    findLag.mockRejectedValueOnce(new Error("timeout"));

    await clock.advance(1_000);
    expect(lag.isChanging).toBe(true);
    await clock.advance(2_000);
    expect(lag.lag).toBeUndefined();
  });

  it("stop lagging once the other nodes have them too", async () => {
    const { lag, clock, write, findLag } = setUp();
    await write("new");
    expect(lag.isChanging).toBe(true);
    findLag.mockResolvedValue(undefined);

    await clock.advance(2_000);

    expect(lag.lag).toBeUndefined();
  });

  it.each([
    ["old", expect.stringContaining("this node has revision 1")],
    ["new", undefined],
  ])("lag until a slow copy of the %s files has ended", async (files, reason) => {
    const { lag, clock, write } = setUp();
    await write("first");
    await clock.advance(1_000);

    for (const part of ["second", "third", files]) {
      await write(part);
      await clock.advance(9_000);
      expect(lag.lag?.reason).toContain("still changing");
    }
    await clock.advance(1_000);

    expect(lag.lag?.reason).toEqual(reason);
  });

  it.each(["old", "current"])(
    "lag if a node that started with %s files is elected within ten seconds",
    async (files) => {
      const { lag, clock, write } = setUp();
      await write(files, 60_000);
      await write("half");
      await clock.advance(9_000);

      await lag.check();

      expect(lag.lag?.reason).toContain("still changing");
    },
  );
});
