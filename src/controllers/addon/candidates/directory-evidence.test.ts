import { describe, expect, it } from "vitest";
import { ManualClock } from "../../../async/index.ts";
import type { DesiredSet } from "../../../engine/index.ts";
import { buildProblem } from "../../../manifest/index.ts";
import { snapshotOf } from "../samples.case.ts";
import { DirectoryEvidence } from "./directory-evidence.ts";
import { desiredAddons } from "./labels.ts";

/** Creates a `DirectoryEvidence` with a manual clock. `change(file)` reports a change to one file. */
function fixture() {
  const clock = new ManualClock();
  let scans = 0;
  const evidence = new DirectoryEvidence({
    clock,
    source: "here",
    defaultNamespace: "default",
    pruneSettleMs: 2_000,
    scanNow: async () => {
      scans += 1;
      await clock.sleep(10, new AbortController().signal);
    },
  });
  let sequence = 0;
  const change = (file: string): void => {
    sequence += 1;
    const snapshot = snapshotOf({}, { sequence, lastChange: { file, at: clock.monotonic() } });
    evidence.seen(snapshot, desiredAddons(snapshot));
  };
  const values = (input: string): void => {
    const view = { name: "db", folder: "db", input, filesInput: "files", valuesFrom: [{ kind: "Secret", name: "db" }] };
    const snapshot = snapshotOf({}, { sequence: ++sequence });
    evidence.seen(snapshot, { ...desiredAddons(snapshot), packages: [view as never] });
  };
  return { clock, evidence, change, values, scans: () => scans };
}

describe("DirectoryEvidence", () => {
  it.each([
    [1_999, 0],
    [2_000, 2_000],
  ])("counts a file edit %i ms after an edit of valuesFrom to the change that began at %i", async (ms, began) => {
    const { clock, evidence, change, values } = fixture();
    const start = clock.monotonic();
    values("one");
    values("two");

    await clock.advance(ms);
    change("a.yaml");

    expect(evidence.changeBegan - start).toBe(began);
  });

  it("allows no deletion until the whole directory has been unchanged for the settle time", async () => {
    const { clock, evidence, change } = fixture();

    change("a.yaml");
    await clock.advance(1_500);
    change("b.yaml");

    expect(evidence.settlesAt()).toBe(clock.monotonic() + 2_000);
  });

  it("takes edits of valuesFrom objects within the settle time for one change", async () => {
    const { clock, evidence } = fixture();
    const snapshot = snapshotOf({}, { lastChange: { file: "a.yaml", at: clock.monotonic() } });
    const [start, began] = [clock.monotonic(), [] as number[]];

    for (const [at, waitMs] of [0, 1_500, 1_500, 5_000, 1_500, 1_500, 2_000].entries()) {
      await clock.advance(waitMs);
      const view = { name: "db", input: `${at}`, filesInput: "files", valuesFrom: [{ kind: "Secret", name: "db" }] };
      evidence.seen(snapshot, { ...desiredAddons(snapshot), packages: [view] as never });
      began.push(evidence.changeBegan - start);
    }

    expect(began).toEqual([0, 0, 0, 8_000, 8_000, 8_000, 13_000]);
  });

  it("names a file that has kept the directory changing for five minutes, and forgets it once that stops", async () => {
    const { clock, evidence, change } = fixture();

    for (let at = 0; at < 300; at += 1) {
      change("log.yaml");
      expect(evidence.changingFile()).toBeUndefined();
      await clock.advance(1_000);
    }
    change("log.yaml");

    expect(evidence.changingFile()).toEqual({ file: "log.yaml", minutes: 5 });
    await clock.advance(2_000);
    expect(evidence.changingFile()).toBeUndefined();
    change("log.yaml");
    expect(evidence.changingFile()).toBeUndefined();
  });

  it("does not report old files as changing when an error ends", async () => {
    const { clock, evidence } = fixture();
    const lastChange = { file: "", at: clock.monotonic() };
    const problem = buildProblem({ code: "Unreadable", message: "HTTP 503", file: "", holds: true, digest: "1" });
    await clock.advance(3_600_000);

    for (const [sequence, problems] of [[problem], []].entries()) {
      const snapshot = snapshotOf({}, { sequence, lastChange, problems });
      evidence.seen(snapshot, desiredAddons(snapshot));
      evidence.declaring({ objects: new Map(), remarks: [], snapshot: sequence } as unknown as DesiredSet);
    }

    expect([evidence.settlesAt(), evidence.changingFile()]).toEqual([clock.monotonic() + 2_000, undefined]);
  });
});
