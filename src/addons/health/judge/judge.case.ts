// A version with one DaemonSet, for tests that call the judge at chosen seconds.
import { parseRefKey, refKey } from "../../../kubernetes/object/index.ts";
import type { Exit, PodCounts, PodFacts } from "../../../kubernetes/readiness/index.ts";
import type { Subject } from "../../state/config-maps/saved-watches.ts";
import type { Facts, ObjectFacts, SeenNode, WorkloadPods } from "./facts.ts";
import { verdictOf } from "./findings.ts";
import { judge } from "./judge.ts";
import type { VersionRecord } from "./record.ts";

export const SECOND = 1_000;
export const KEY: string = refKey({ group: "apps", kind: "DaemonSet", namespace: "n", name: "w" });
export const COUNTS: PodCounts = {
  ...{ generation: 2, createdAt: 0, wanted: 2, ready: 2, available: 2, updated: 2, outdated: 0 },
  ...{ updateRevision: "new", currentRevision: "", minReadyMs: 0, isOnDelete: false, firstOrdinal: 0, partition: 0 },
};
/** The nodes are old. */
const LONG_AGO = -86_400 * SECOND;

export function pods(changes: readonly Partial<PodFacts>[], more: Partial<WorkloadPods> = {}): WorkloadPods {
  const all = changes.map((change, at) => ({
    ...{ name: `w-${at}`, node: `n${at}`, revision: "new", isReady: true, createdAt: 0, startedAt: 0, exits: [] },
    ...change,
  }));
  return {
    ...COUNTS,
    kind: "DaemonSet",
    nodes: new Map(),
    unlisted: 0,
    isCurrent: true,
    pods: all,
    ...more,
  } as WorkloadPods;
}

/** The facts of the node `n1`. */
export function node(facts: Partial<SeenNode>): Pick<WorkloadPods, "nodes"> {
  return { nodes: new Map([["n1", { createdAt: LONG_AGO, ...facts } as SeenNode]]) };
}

export function exit(from: number, to: number, isRepeated: boolean, isClean = false): { exits: Exit[] } {
  const times = { startedAt: from * SECOND, finishedAt: to * SECOND };
  return { exits: [{ message: "exit 1", ...times, isRepeated, isClean, isDown: false }] };
}

export function objectFacts(more: Partial<ObjectFacts>): ObjectFacts {
  const common = { key: KEY, ref: parseRefKey(KEY), isApplied: true, existedBefore: () => false, waitMs: 0 };
  return { ...common, counts: COUNTS, pods: pods([{}, {}]), ...more } as ObjectFacts;
}

export function factsOf(now: number, object: ObjectFacts, more: Partial<Facts> = {}): Facts {
  const { limitMs = 0 } = more;
  const known = { isInstalled: true, isRestorable: true, isComplete: true, isSettled: true, hasHealthy: limitMs > 0 };
  return {
    ...{ now, monotonic: now, limitMs, watchMs: 600 * SECOND, needsEvidence: true },
    version: { ...known, origin: limitMs > 0 ? 1 : undefined },
    ...{ objects: [object], objectOf: () => object, exists: () => true },
    outage: { isBlind: false, blindAt: 0, endedAt: 0 },
    network: {},
    ...more,
  } as Facts;
}

type Look = (second: number, object?: Partial<ObjectFacts>, isReady?: boolean, more?: Partial<Facts>) => string;

/**
 * A version that is applied at 100 s, and watched for 600 s. The result gives the verdict at a second. It also calls the judge at
 * each deadline before that second, with the facts of the last call.
 */
export function version(subject: Partial<Subject> = {}, limit = 0): Look {
  const subjects = [{ kind: "workload", key: KEY, since: 100 * SECOND, isApplied: true, ...subject } as Subject];
  let record: VersionRecord = { addon: "a", revision: 2, phase: { kind: "rolling-out" }, subjects };
  let wasHealthy = false;
  let last: { readonly dueAt: number; readonly look: (now: number) => string } | undefined;
  return (second, object = {}, isReady = true, more = {}) => {
    while (last !== undefined && last.dueAt < second * SECOND) last.look(last.dueAt);
    const unready = isReady ? undefined : { reason: "it is not ready", isTemporary: true };
    const look = (now: number): string => {
      const given = factsOf(now, objectFacts({ unready, ...object }), { limitMs: limit * SECOND, ...more });
      const facts = { ...given, version: { ...given.version, wasHealthy, isKnownGood: wasHealthy } };
      const judgement = judge(record, facts);
      ({ record } = judgement);
      wasHealthy ||= judgement.ruling.health === "healthy";
      last = { dueAt: now + Math.max(SECOND, judgement.dueInMs), look };
      const { verdict = record.phase.kind === "passed" ? "passed" : "watched", findings = [] } =
        verdictOf(record, facts) ?? {};
      return [verdict, ...findings.map(({ kind }) => kind), ...(judgement.ruling.rollback ? ["rollback"] : [])].join(
        " ",
      );
    };
    return look(second * SECOND);
  };
}
