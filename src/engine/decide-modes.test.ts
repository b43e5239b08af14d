import { describe, expect, it } from "vitest";
import type { PruneLimit } from "./prune/facts.ts";
import { decideIn as decide, desired, digest, live, planIn as plan, planInput } from "./samples.case.ts";

const key = "ConfigMap/default/a";

describe("decide, for a Reconcile object", () => {
  it.each([
    { name: "it was never seen", baselines: [], reason: "missing" },
    { name: "it was there", baselines: [live({})], reason: "deleted" },
  ])("creates it when absent, and says whether $name", ({ baselines, reason }) => {
    const decision = decide(key, planInput({ desired: [desired({})], baselines }));

    expect(decision).toMatchObject({ kind: "step", step: { kind: "create", reason: { kind: reason } } });
  });

  it("finds it converged where the record equals what our last apply left", () => {
    // The live object is compared only with the result of the last apply (the baseline). Live values may differ from the
    // manifest's text, for example if the API server normalises a quantity.
    const record = live({}, { holdsDesired: false, resourceVersion: "99" });

    expect(decide(key, planInput({ desired: [desired({})], live: [record], baselines: [record] }))).toEqual({
      kind: "converged",
    });
  });

  it("finds it converged before any apply where it holds the desired text", () => {
    expect(decide(key, planInput({ desired: [desired({})], live: [live({})] }))).toEqual({ kind: "converged" });
  });

  it.each([
    { name: "another uid", change: { uid: "other" } },
    { name: "another owned set", change: { setHash: "other" } },
    { name: "another owned value", change: { valueHash: "other" } },
  ])("applies on drift: $name", ({ change }) => {
    const input = planInput({ desired: [desired({})], live: [live({}, change)], baselines: [live({})] });

    expect(decide(key, input)).toMatchObject({ kind: "step", step: { kind: "apply", reason: { kind: "drifted" } } });
  });

  it("applies where the server's tracking is not reliable, whatever the record says", () => {
    const record = live({}, { isTrackingReliable: false });

    expect(decide(key, planInput({ desired: [desired({})], live: [record], baselines: [record] }))).toMatchObject({
      step: { kind: "apply" },
    });
  });

  it("applies a changed file, naming the line, although the record equals the baseline", () => {
    const changed = desired({}, { digest: digest(2), origin: { file: "dns.yaml", line: 12 } });
    const input = planInput({ desired: [changed], live: [live({})], baselines: [live({})] });

    expect(decide(key, input)).toMatchObject({
      step: { kind: "apply", reason: { kind: "changed", file: "dns.yaml", line: 12 } },
    });
  });

  it.each([
    { name: "adopted", change: { hasApplyEntry: false, applied: undefined, holdsDesired: false } },
    { name: "changed", change: { applied: digest(0), holdsDesired: false } },
    // Here `holdsDesired` is stale: it was computed before the manifest changed.
    { name: "changed", change: { applied: digest(0), holdsDesired: true } },
    { name: "unverified", change: { holdsDesired: false } },
  ] as const)("says of an object without baseline that it is $name", ({ name, change }) => {
    expect(decide(key, planInput({ desired: [desired({})], live: [live({}, change)] }))).toMatchObject({
      step: { kind: "apply", reason: { kind: name } },
    });
  });

  it("waits while it is being deleted, naming the finalizers", () => {
    const record = live({}, { terminating: ["example.com/wait"] });

    expect(decide(key, planInput({ desired: [desired({})], live: [record] }))).toMatchObject({
      kind: "blocked",
      detail: expect.stringContaining("example.com/wait"),
    });
  });

  it("waits while its kind is not served", () => {
    expect(decide(key, planInput({ desired: [desired({}, { resource: undefined })] }))).toMatchObject({
      kind: "blocked",
    });
  });
});

describe("decide, for an Absent object", () => {
  const absent = desired({}, { mode: "Absent" });

  it("deletes it whoever made it", () => {
    const foreign = live({}, { classLabels: [], isProven: false, hasApplyEntry: false, hasController: true });

    expect(decide(key, planInput({ desired: [absent], live: [foreign] }))).toMatchObject({
      step: { kind: "delete", live: foreign, reason: { kind: "unwanted" } },
    });
  });

  it.each([
    { name: "it is not there", object: absent },
    { name: "its kind is not served", object: desired({}, { mode: "Absent", resource: undefined }) },
  ])("is content where $name", ({ object }) => {
    expect(decide(key, planInput({ desired: [object] }))).toEqual({ kind: "converged" });
  });

  it("waits while it is being deleted, naming the finalizers", () => {
    const record = live({}, { terminating: ["example.com/wait"] });

    expect(decide(key, planInput({ desired: [absent], live: [record] }))).toEqual({
      kind: "blocked",
      detail: "it is being deleted (finalizers: example.com/wait)",
    });
  });

  it("is deleted whatever the prune limit is", () => {
    const pruneLimit: PruneLimit = { kind: "count", count: 0 };

    expect(plan(planInput({ desired: [absent], live: [live({})], pruneLimit })).steps).toHaveLength(1);
  });
});

describe("decide, for an EnsureExists object", () => {
  const ensured = desired({}, { mode: "EnsureExists" });

  it("creates it when absent", () => {
    expect(decide(key, planInput({ desired: [ensured] }))).toMatchObject({
      step: { kind: "ensure", reason: { kind: "missing" } },
    });
  });

  it.each([
    { name: "as we created it", change: { classLabels: [], ownsModeLabel: false, isProven: false } },
    {
      name: "without any label",
      change: { classLabels: [], modeLabel: undefined, ownsModeLabel: false, isProven: false },
    },
    { name: "with other content", change: { ownsModeLabel: false, isProven: false, valueHash: "other", applied: "x" } },
    {
      name: "with another client's Reconcile label",
      change: { ownsModeLabel: false, isProven: false, hasApplyEntry: false },
    },
  ])("leaves it alone $name", ({ change }) => {
    expect(decide(key, planInput({ desired: [ensured], live: [live({}, change)] }))).toEqual({ kind: "converged" });
  });

  it.each([
    { name: "the mode label", change: { ownsModeLabel: true } },
    { name: "the older label of the class", change: { ownsModeLabel: false, isProven: true } },
  ])("relabels it while our Apply entry owns $name, and does nothing more", ({ change }) => {
    expect(decide(key, planInput({ desired: [ensured], live: [live({}, change)] }))).toMatchObject({
      step: { kind: "relabel", reason: { kind: "mode-changed" } },
    });
  });

  it("is never pruned nor applied, whatever prune says", () => {
    const input = planInput({ desired: [ensured], live: [live({}, { ownsModeLabel: false, isProven: false })] });

    expect(plan(input).steps).toEqual([]);
  });
});

describe("decide, for an object that is not desired", () => {
  it("ignores one that is not there", () => {
    expect(decide(key, planInput({}))).toEqual({ kind: "ignored" });
  });

  it.each([
    { name: "deletes", prune: {}, expected: { kind: "step", step: { kind: "delete", reason: { kind: "left" } } } },
    {
      name: "keeps",
      prune: { isOff: true },
      expected: { kind: "kept", filter: "switched-off", isConfirmable: false },
    },
    { name: "ignores", prune: { isDesiredUid: () => true }, expected: { kind: "ignored" } },
    { name: "waits", prune: { now: 0 }, expected: { kind: "waiting", untilMs: 2_000 } },
  ])("$name as the prune rules say", ({ prune, expected }) => {
    expect(decide(key, planInput({ live: [live({})], prune }))).toMatchObject(expected);
  });

  it("releases a protected one", () => {
    const record = live({ kind: "Namespace", namespace: "", name: "kube-system" });

    expect(decide(record.key, planInput({ live: [record] }))).toMatchObject({
      step: { kind: "release", reason: { kind: "protected" } },
    });
  });
});

describe("decide, for a paused object", () => {
  const drifted = live({}, { setHash: "other" });
  const until = Date.UTC(2030, 0, 1);

  it("does nothing that would be a write, and says what it would be", () => {
    const input = {
      ...planInput({ desired: [desired({})], live: [drifted], baselines: [live({})] }),
      pausedUntil: () => until,
    };

    expect(decide(key, input)).toMatchObject({ kind: "paused", until, step: { kind: "apply" } });
    expect(plan(input)).toMatchObject({ steps: [], converged: 0, paused: [{ step: { key } }] });
  });

  it("is converged where nothing is to be done", () => {
    const input = { ...planInput({ desired: [desired({})], live: [live({})] }), pausedUntil: () => until };

    expect(decide(key, input)).toEqual({ kind: "converged" });
  });

  it("is asked for by its reference and its file", () => {
    const asked: unknown[] = [];
    const pausedUntil = (...what: unknown[]): undefined => void asked.push(what);

    decide(key, { ...planInput({ desired: [desired({})], live: [drifted], baselines: [live({})] }), pausedUntil });

    expect(asked).toEqual([[desired({}).ref, "a.yaml"]]);
  });

  it("keeps an object that was removed from the source, and allows no confirmation", () => {
    const input = {
      ...planInput({ desired: [desired({ name: "other" })], live: [live({})] }),
      pausedUntil: () => until,
    };

    expect(decide(key, input)).toMatchObject({ kind: "kept", filter: "paused", isConfirmable: false });
  });
});
