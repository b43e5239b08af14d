import { describe, expect, it } from "vitest";
import { paceOf, rolloutProgress } from "../../../kubernetes/readiness/index.ts";
import type { Facts, ObjectFacts } from "./facts.ts";
import { factsOf, objectFacts, pods } from "./judge.case.ts";
import { judge } from "./judge.ts";
import type { Judgement, VersionRecord } from "./record.ts";

/** An upgrade with a limit of 25 ms. The result looks at it, and gives the ruling. */
function upgrade(limitMs = 25) {
  let record: VersionRecord = { addon: "a", revision: 2, phase: { kind: "rolling-out" }, subjects: [] };
  return (now: number, object: Partial<ObjectFacts>, more: Partial<Facts> = {}): Judgement["ruling"] => {
    const unready = { reason: "it is not ready", isTemporary: true };
    const judgement = judge(
      record,
      factsOf(now, objectFacts({ unready, pods: undefined, ...object }), { limitMs, ...more }),
    );
    ({ record } = judgement);
    return judgement.ruling;
  };
}

/** Whether the limit expires while a workload goes through these statuses, one every 10 ms. */
function expires(statuses: readonly object[]): boolean {
  const at = upgrade();
  return statuses.some((status, index) => {
    const progress = rolloutProgress({ apiVersion: "apps/v1", kind: "Any", metadata: { generation: 2 }, status });
    return at(index * 10, { progress }).rollback;
  });
}

const STEPS = [1, 2, 3, 4, 5, 6];
const BEFORE = { observedGeneration: 1, replicas: 9, updatedReplicas: 9, availableReplicas: 9 };

describe("the timer of an upgrade", () => {
  it.each([
    [
      "a DaemonSet goes node by node",
      (n: number) => ({ currentNumberScheduled: 9, updatedNumberScheduled: n, numberAvailable: 8 }),
    ],
    ["recreated Pods become available", (n: number) => ({ replicas: 9, updatedReplicas: 9, availableReplicas: n })],
    ["a full surge replaces old Pods", (n: number) => ({ replicas: 18 - n, updatedReplicas: 9, availableReplicas: 9 })],
    ["a Job completes Pods", (n: number) => ({ succeeded: n })],
  ])("does not expire while %s", (_, status) => {
    expect(expires([BEFORE, ...STEPS.map<object>(status)])).toBe(false);
  });

  it("expires while a Pod crashes and restarts", () => {
    expect(expires(STEPS.map((n) => ({ replicas: 2, updatedReplicas: 2, availableReplicas: n % 2 })))).toBe(true);
  });

  it("expires while a node has no network, even if the rollout makes progress", () => {
    const at = upgrade();
    const fault = { reason: "no network", isTemporary: true, since: 20 };
    const expired = STEPS.map((progress) => {
      const network = { fault: progress < 2 ? undefined : fault } as Facts["network"];
      return at(progress * 10, { progress }, { network }).rollback !== undefined;
    });

    expect(expired).toEqual([false, false, false, false, true, true]);
  });

  /** When a limit of 25 ms expires, if an operator writes a message every 5 ms. */
  const expiryWith = (messageAt: (now: number) => string, nodes = 1): number => {
    const at = upgrade();
    for (let now = 0; ; now += 5) {
      const status = { conditions: [{ type: "Progressing", status: "True", message: messageAt(now) }] };
      const pace = paceOf({ apiVersion: "x.dev/v1", kind: "Any", metadata: {}, status });
      if (at(now, { step: pace?.step }, { nodeCount: nodes }).rollback) return now;
    }
  };

  it.each([
    ["one limit after an operator's last new message", (now: number) => `${Math.min(now, 100)} updated`, 1, 125],
    ["although two messages alternate", (now: number) => (now % 10 === 0 ? "a" : "b"), 1, 30],
    ["although the lines of a message change places", (now: number) => (now < 20 ? "a\nb" : "b\na"), 1, 25],
    ["after ten limits, with a clock in the message", String, 3, 250],
    ["after one limit per node, with a clock in the message", String, 40, 1_000],
  ])("expires %s", (_, messageAt, nodes, expected) => {
    expect(expiryWith(messageAt, nodes)).toBe(expected);
  });

  it.each([
    ["one limit after a wait has ended", 60, 85],
    ["one limit after a wait should have ended", 1_000, 125],
  ])("expires %s", (_, endsAt, expected) => {
    const at = upgrade();
    const times = Array.from({ length: 100 }, (_, index) => index * 5);

    const expiry = times.find((now) => at(now, { waitMs: 100, pods: pods([{ startsUntil: endsAt + 1 }]) }).rollback);

    expect(expiry).toBe(expected);
  });

  it("counts health only from the last time that it began", () => {
    const at = upgrade(300_000);
    const ready = { unready: undefined };
    at(0, ready);
    at(5_000, {});
    at(6_000, ready);

    expect([at(15_000, ready).health, at(16_000, ready).health]).toEqual(["unknown", "healthy"]);
  });

  it.each([
    [
      "a failed list hides whether only nodes are the cause",
      { lacksSomePods: true, unread: { why: "no", isForbidden: false } },
      false,
    ],
    ["Keelson may not list the Pods", { lacksSomePods: true, unread: { why: "no", isForbidden: true } }, true],
    ["another add-on's webhook does not answer", { obstacle: "the webhook w does not answer" }, false],
  ])("rolls back if %s: %j, %s", (_, object, expected) => {
    const at = upgrade();
    at(0, object);

    expect(at(100, object).rollback !== undefined).toBe(expected);
  });
});
