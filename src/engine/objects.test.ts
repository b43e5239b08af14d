import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ManualClock } from "../async/index.ts";
import { KeelsonError } from "../errors/index.ts";
import { decide } from "./decide.ts";
import type { DesiredObject } from "./desired.ts";
import type { PrunePolicy } from "./engine-types.ts";
import { noteFailure } from "./failures.ts";
import { FinishedJobs } from "./live/finished-jobs.ts";
import { baselineOf, type LiveRecord } from "./live/record.ts";
import { Objects } from "./objects.ts";
import { type Plan, planOf } from "./plan.ts";
import { RemovalJudge } from "./prune/removal-judge.ts";
import { desired, desiredSet, digest, live } from "./samples.case.ts";

const NAMES = ["a", "b", "c"] as const;
const PRUNE: PrunePolicy = {
  kinds: [{ group: "", version: "v1", kind: "ConfigMap" }],
  allKinds: false,
  isOff: false,
  legacy: "hold",
  limit: undefined,
  settleMs: 2_000,
};

/** One record for each field that affects a decision. */
const RECORDS: readonly Partial<LiveRecord>[] = [
  {},
  { valueHash: "other" },
  { isProven: false, hasApplyEntry: false },
  { isProven: false, hasLastApplied: true },
  { classLabels: [] },
  { hasController: true },
  { isProven: false, hasApplyEntry: false, hasController: true },
  { isPruneDisabled: true },
  { terminating: [] },
  { uid: "uid-a" },
  { uid: "uid-b" },
  { uid: "uid-a", isProven: false, hasLastApplied: true, isPruneDisabled: true },
];
const OBJECTS: readonly Partial<DesiredObject>[] = [
  {},
  { mode: "EnsureExists" },
  { mode: "Absent" },
  { digest: digest(2) },
  { resource: undefined },
];

const name = fc.constantFrom(...NAMES);
const operation = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({ kind: fc.constant("live"), name, as: fc.constantFrom(...RECORDS), isSettled: fc.boolean() }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("gone"), name }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant("applied"), name }) },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant("declared"),
      objects: fc.dictionary(name, fc.constantFrom(...OBJECTS)),
      mentioned: fc.subarray([...NAMES]),
      isHeld: fc.boolean(),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("known"), name }) },
  fc.record({ kind: fc.constant("listed") }),
  fc.record({ kind: fc.constant("unwatched") }),
  fc.record({ kind: fc.constant("failed"), name }),
  fc.record({ kind: fc.constant("confirmed"), name }),
  fc.record({ kind: fc.constant("prune"), isOn: fc.boolean() }),
  fc.record({ kind: fc.constant("paused"), names: fc.subarray([...NAMES]) }),
  fc.record({ kind: fc.constant("time"), ms: fc.nat({ max: 5_000 }) }),
);
type Operation = typeof operation extends fc.Arbitrary<infer T> ? T : never;

class Bed {
  readonly clock: ManualClock = new ManualClock();
  readonly asked: string[] = [];
  /** How often `onStatus` was called. */
  told = 0;
  readonly objects: Objects = new Objects({
    queue: { add: (key) => this.asked.push(key) },
    onStatus: () => {
      this.told += 1;
    },
    jobs: new FinishedJobs(this.clock),
  });
  readonly judge: RemovalJudge;
  #paused: ReadonlySet<string> = new Set();

  constructor(prune: Partial<PrunePolicy> = {}) {
    const { clock, objects } = this;
    this.judge = new RemovalJudge({
      clock,
      prune: { ...PRUNE, ...prune },
      objects,
      requests: { obstacleTo: async () => undefined },
    });
  }

  declare(objects: readonly DesiredObject[], options: Parameters<typeof desiredSet>[1] = {}): void {
    const before = this.objects.desired.objects;
    const set = desiredSet(objects, options);
    this.judge.take(set);
    this.objects.take(
      set,
      objects.filter((object) => before.get(object.key) !== object),
    );
  }

  pause(names: readonly string[]): void {
    this.#paused = new Set(names);
    const until = names.length === 0 ? undefined : (ref: { readonly name: string }) => this.untilOf(ref.name);
    this.objects.setPauses(until);
    this.judge.setPauses(until);
  }

  untilOf(paused: string): number | undefined {
    return this.#paused.has(paused) ? 9e12 : undefined;
  }

  plan(): Plan {
    const { open, desired: set } = this.objects;
    return planOf({ open, removals: this.judge.judge().values(), desired: set.objects.size });
  }
}

async function apply(bed: Bed, step: Operation): Promise<void> {
  const { objects, judge, clock } = bed;
  if ("as" in step) objects.put(live({ name: step.name }, step.as), { source: "w", isSettled: step.isSettled });
  else if ("objects" in step) {
    const mentioned = new Set(step.mentioned.map((each) => desired({ name: each }).key));
    const declared = Object.entries(step.objects).map(([each, as]) => desired({ name: each }, as));
    bed.declare(declared, { mentioned, isHeld: step.isHeld });
  } else if ("isOn" in step) judge.setPrune(step.isOn);
  else if ("names" in step) bed.pause(step.names);
  else if ("ms" in step) await clock.advance(step.ms);
  else if (step.kind === "listed") objects.settle();
  else if (step.kind === "unwatched") objects.forget("w");
  else if ("name" in step) applyTo(bed, step.kind, desired({ name: step.name }).key);
}

function applyTo({ objects, judge, clock }: Bed, kind: string, key: string): void {
  const record = objects.get(key)?.live;
  if (kind === "gone") objects.drop(key);
  else if (kind === "known") objects.know([key]);
  else if (kind === "failed") {
    const at = { clock, digest: undefined, live: record, atLeastMs: 0 };
    objects.setFailure(key, noteFailure(undefined, new KeelsonError("Invalid", "no"), at));
  } else if (record !== undefined && kind === "applied")
    objects.put(record, { baseline: baselineOf(record, digest(1)) });
  else if (record !== undefined) judge.confirm([record.uid]);
}

const operations = fc.array(operation, { maxLength: 25 });

describe("the table of objects", () => {
  it("holds, after whatever has happened, the decision that fresh facts lead to, and no row too many", async () => {
    await fc.assert(
      fc.asyncProperty(operations, async (steps) => {
        const bed = new Bed();
        for (const step of steps) {
          await apply(bed, step);
          const { objects } = bed;

          for (const { key, desired: wanted, live: record, decision, ...facts } of objects.all) {
            const pausedUntil = wanted === undefined ? undefined : bed.untilOf(wanted.ref.name);
            expect(wanted).toBe(objects.desired.objects.get(key));
            expect(wanted ?? record).toBeDefined();
            expect(decision).toEqual(decide({ ...facts, desired: wanted, live: record, pausedUntil }));
          }
          for (const key of objects.desired.objects.keys()) expect(objects.get(key)).toBeDefined();
        }
      }),
      { numRuns: 1_000 },
    );
  });

  it("plans, from what it has kept, exactly what a look at everything plans", async () => {
    await fc.assert(
      fc.asyncProperty(operations, async (steps) => {
        const bed = new Bed();
        for (const step of steps) {
          await apply(bed, step);
          const kept = bed.plan();
          const all = [...bed.objects.all];
          const open = all.filter(
            ({ desired: wanted, decision: { kind } }) =>
              kind === "blocked" || (wanted !== undefined && kind !== "converged"),
          );
          const removals = bed.judge.judge().values();
          expect(kept).toEqual(planOf({ open, removals, desired: bed.objects.desired.objects.size }));
        }
      }),
      { numRuns: 1_000 },
    );
  });

  it("asks for work on whatever there is to do about, and for nothing else", async () => {
    await fc.assert(
      fc.asyncProperty(operations, operation, async (steps, last) => {
        const bed = new Bed();
        for (const step of steps) await apply(bed, step);
        const before = new Map([...bed.objects.all].map(({ key, decision }) => [key, decision]));
        bed.asked.length = 0;
        await apply(bed, last);

        for (const { key, decision } of bed.objects.all) {
          const isDue = decision.kind === "step" || decision.kind === "candidate";
          if (isDue && decision !== before.get(key)) expect(bed.asked).toContain(key);
          if (!isDue) expect(bed.asked).not.toContain(key);
        }
      }),
      { numRuns: 300 },
    );
  });

  it("has as many rows as there are desired and live objects after thousands came and went", () => {
    const bed = new Bed();
    const kept = desired({ name: "kept" });
    bed.declare([kept]);
    for (let n = 0; n < 3_000; n += 1) {
      const passing = desired({ name: `passing-${n}` });
      bed.declare([kept, passing]);
      bed.objects.put(live(passing.ref), { source: "w" });
      bed.declare([kept]);
      bed.objects.drop(passing.key);
    }

    expect([...bed.objects.all].map(({ key }) => key)).toEqual([kept.key]);
    expect(bed.judge.state(true, () => false).missing.missing).toEqual([]);
  });

  it("has nobody judge Endpoints that have the labels of their Service and nothing else of ours", () => {
    const bed = new Bed();
    const copied = { hasApplyEntry: false, isProven: false, ownsModeLabel: false, applied: undefined };

    bed.objects.put(live({ kind: "Endpoints" }, copied));

    expect([...bed.objects.candidates]).toEqual([]);
    expect(bed.asked).toEqual([]);
    expect(bed.plan()).toMatchObject({ steps: [], kept: [], waiting: [] });
  });

  it("tells that something is gone which hung in its deletion", () => {
    const bed = new Bed();
    const left = live({}, { terminating: ["example.dev/wait"] });
    bed.objects.put(left);
    bed.told = 0;

    bed.objects.drop(left.key);

    expect(bed.told).toBe(1);
  });

  it("does not make a Job again that the leader before has seen finish", () => {
    const bed = new Bed();
    const job = desired({ group: "batch", kind: "Job" });
    bed.declare([job]);
    bed.objects.know([job.key]);
    expect(bed.objects.get(job.key)?.decision.kind).toBe("step");

    bed.objects.remember([{ key: job.key, digest: job.digest, expires: 0 }]);

    expect(bed.objects.get(job.key)?.decision.kind).toBe("converged");
  });

  it("has no failed object that is as desired, whichever is told first", async () => {
    await fc.assert(
      fc.asyncProperty(operations, async (all) => {
        const bed = new Bed();
        for (const each of all) {
          await apply(bed, each);
          expect([...bed.objects.failed].filter(({ decision }) => decision.kind === "converged")).toEqual([]);
        }
      }),
      { numRuns: 300 },
    );
  });

  it("tries failed objects again that waited for what is gone now", () => {
    const bed = new Bed();
    const taken = desired({ name: "a" });
    bed.declare([taken, desired({ name: "b" })]);
    bed.objects.put(live({ name: "b" }));
    bed.objects.know([taken.key]);
    const at = { clock: bed.clock, digest: undefined, live: undefined, atLeastMs: 0 };
    bed.objects.setFailure(taken.key, noteFailure(undefined, new KeelsonError("Invalid", "port taken"), at));
    bed.asked.length = 0;

    bed.objects.drop("ConfigMap/default/b");

    expect(bed.asked).toContain(taken.key);
    expect(bed.objects.get(taken.key)?.failure).toBeUndefined();
  });
});

describe("the judge of removals", () => {
  it("judges an object again that was ignored only for its uid, once no desired object has that uid", async () => {
    const bed = new Bed();
    const alike = { uid: "uid-a", isProven: false, hasLastApplied: true, isPruneDisabled: true };
    bed.declare([desired({ name: "a" })]);
    bed.objects.put(live({ name: "a" }));
    bed.objects.put(live({ name: "b" }, alike));
    await bed.clock.advance(2_000);
    expect(bed.plan().kept).toEqual([]);

    bed.objects.put(live({ name: "a" }, { uid: "uid-new" }));
    expect(bed.plan().kept).toMatchObject([{ filter: "prune-disabled" }]);
  });

  it("forgets a confirmation once its object is gone or desired again", () => {
    const bed = new Bed();
    bed.declare([]);
    bed.objects.put(live({ name: "a" }, { isProven: false, hasLastApplied: true }));
    expect(bed.plan().kept).toHaveLength(1);

    bed.judge.confirm(["uid-a"]);
    expect(bed.judge.state(true, () => false).confirmed).toEqual(["uid-a"]);

    bed.declare([desired({ name: "a" })]);
    bed.declare([]);
    expect([bed.plan().kept.length, bed.judge.state(true, () => false).confirmed]).toEqual([1, []]);
  });

  it("looks at each of thousands of held objects once a pass, however many are asked about", () => {
    const bed = new Bed({ limit: { kind: "count", count: 10 }, settleMs: 0 });
    bed.declare([desired({ name: "other" })]);
    let looks = 0;
    for (let n = 0; n < 2_000; n += 1) {
      const record = live({ name: `left-${n}` });
      const counting = Object.defineProperty({ ...record }, "isPruneDisabled", {
        get: () => {
          looks += 1;
          return false;
        },
      });
      bed.objects.put(counting);
    }

    for (const { key } of bed.objects.candidates) expect(bed.judge.removalOf(key)).toMatchObject({ kind: "kept" });

    expect(looks).toBe(2_000);
  });
});

it("reports once that a Job failed although a TTL of 0 removed it at once", () => {
  const reported: string[] = [];
  const objects = new Objects({
    queue: { add: () => {} },
    onStatus: () => {},
    jobs: new FinishedJobs(new ManualClock()),
    onJobFailed: (key, detail) => reported.push(`${key}: ${detail}`),
  });
  const job = desired({ group: "batch", kind: "Job" });
  objects.take(desiredSet([job]), [job]);

  objects.put(live(job.ref, { hasFailed: true, expires: 0, terminating: [] }));
  objects.drop(job.key);
  objects.reconsider(job.key);

  expect(reported).toEqual([expect.stringContaining("Job.batch/default/a: the Job failed (run 1)")]);
});
