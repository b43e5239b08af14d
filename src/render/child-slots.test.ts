import { expect, it } from "vitest";
import { ManualClock } from "../async/index.ts";
import { ChildSlots } from "./child-slots.ts";

it("starts a second program only while the first is slow, and never a third", async () => {
  const clock = new ManualClock();
  const slots = new ChildSlots(clock);
  const ends: (() => void)[] = [];
  const hang = () => slots.run(() => new Promise<void>((resolve) => ends.push(resolve)), new AbortController().signal);
  const startedAfter = async (ms: number) => {
    await new Promise(setImmediate);
    await clock.advance(ms);
    await new Promise(setImmediate);
    return ends.length;
  };

  const all = [hang(), hang(), hang()];

  expect([await startedAfter(2_000), await startedAfter(2_000), await startedAfter(60_000)]).toEqual([1, 2, 2]);
  ends[1]?.();
  await all[1];
  expect(await startedAfter(0)).toBe(3);
});
