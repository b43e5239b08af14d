import { describe, expect, it } from "vitest";
import type { PackageRecord, Render } from "../../../history/index.ts";
import { continuingNext, continuingWith, withHistory, withInterrupted } from "./kept-versions.ts";
import { newRun } from "./records.ts";

const render = (input: string): Render => ({
  ...{ folder: "db", namespace: "db", input, id: input, objects: [], hooks: [], chart: { name: "db", version: input } },
});
const save = (before: PackageRecord, change: Partial<PackageRecord>, runningId?: string, appliedId?: string) =>
  withHistory({ ...before, ...change }, before, {
    runningId,
    appliedId,
    asEarlier: (each) => ({ ...each, pack: { name: each.input, chunks: 1 } }),
    overridden: (objects) => objects,
    now: 7,
  });
const INSTALLED: PackageRecord = { name: "db", isInstalled: true, active: render("1") };
const upgraded = (runningId?: string, appliedId?: string) =>
  [..."234567"].reduce((record, input) => save(record, { active: render(input) }, runningId, appliedId), INSTALLED);
const FAILED = { ...newRun("run", "post-upgrade"), done: 1, failures: 1, failure: { message: "no", retryAt: 9 } };

describe("a record", () => {
  it("keeps the last five renders", () => {
    expect(upgraded().earlier?.map(({ input }) => input)).toEqual(["3", "4", "5", "6"]);
  });

  it("keeps the render that runs, however many upgrades were rolled back to it", () => {
    expect(upgraded("1").earlier?.map(({ input }) => input)).toEqual(["4", "5", "6", "1"]);
  });

  it("keeps the render that was applied last, however many upgrades were rejected since", () => {
    expect(upgraded(undefined, "2").earlier?.map(({ input }) => input)).toEqual(["2", "4", "5", "6"]);
  });

  it("lists an upgrade that was replaced before it was applied, and keeps no render of it", () => {
    const waiting = withInterrupted({ ...INSTALLED, next: render("2") }, { ...FAILED, event: "pre-upgrade" });

    const record = save(waiting, { next: undefined });

    expect(record).toMatchObject({ earlier: undefined, attempts: [{ at: 7, chart: { version: "2" }, failure: "no" }] });
  });
});

describe("hooks that another input interrupted", () => {
  it("continue after those that succeeded if the active render's input returns", () => {
    const interrupted = withInterrupted({ ...INSTALLED, owesHooks: true, run: FAILED }, FAILED);

    const record = continuingWith(interrupted, interrupted.active as Render, "new");

    expect([interrupted.run, record.run, record.owesHooks]).toEqual([undefined, FAILED, true]);
  });

  it("start the hook that had not ended as a new attempt", () => {
    const run = { ...newRun("run", "pre-upgrade"), done: 2, startedAt: 5 };

    const record = continuingNext(withInterrupted({ ...INSTALLED, next: render("2"), run }, run));

    expect(record?.run).toEqual({ id: "run", event: "pre-upgrade", done: 2, failures: 1 });
  });

  it("are not carried over to another render that returns", () => {
    expect(continuingWith({ ...INSTALLED, owesHooks: true }, render("0"), "new")).toMatchObject({
      run: undefined,
      owesHooks: false,
    });
  });
});
