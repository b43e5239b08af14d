// What speaks against a version: why it has failed, or why it is unproven.
import { parseRefKey } from "../../../kubernetes/object/index.ts";
import type { PodFacts } from "../../../kubernetes/readiness/index.ts";
import type { VerdictReport, VersionFinding } from "../../explain/index.ts";
import type { ConfigSubject, PodSubject, Subject, WorkloadSubject } from "../../state/config-maps/saved-watches.ts";
import type { Facts, ObjectFacts } from "./facts.ts";
import { isServing, NODE_STARTS_MS, nodeStartOf, podsByNode, wholeSeconds } from "./pod-rules.ts";
import { baselineOf, standingIn } from "./readiness.ts";
import type { VersionRecord } from "./record.ts";
import {
  awaitsDeletion,
  hasChange,
  hasNoNodes,
  hasYetToRun,
  jobsSince,
  ownPodsOf,
  withObservations,
} from "./subjects.ts";

interface Context {
  readonly object: ObjectFacts;
  readonly record: VersionRecord;
  readonly facts: Facts;
}

const FAILURES: readonly VersionFinding["kind"][] = ["crash", "no-nodes", "no-pods", "deadline"];
/** One broken node proves nothing. */
const MIN_NEW_NODES = 2;

export function isFailure({ kind }: VersionFinding): boolean {
  return FAILURES.includes(kind);
}

/** The verdict for the status. It needs no call of the judge first. Undefined if nothing speaks against the version. */
export function verdictOf(given: VersionRecord, facts: Facts): Pick<VerdictReport, "verdict" | "findings"> | undefined {
  const record = withObservations(given, facts);
  const crash = record.phase.kind === "failed" ? record.phase.crash : undefined;
  const findings: readonly VersionFinding[] = [
    ...(crash ? [{ kind: "crash", object: parseRefKey(crash.key), message: crash.message } as const] : []),
    ...findingsOf(record, facts),
  ];
  const failures = findings.filter(isFailure);
  if (failures.length > 0) return { verdict: "failed", findings: failures };
  return findings.length > 0 ? { verdict: "unproven", findings } : undefined;
}

/** The findings that the cluster shows now. A crash is not among them, because only the record remembers it. */
export function findingsOf(record: VersionRecord, facts: Facts): readonly VersionFinding[] {
  return record.subjects.flatMap((subject) => {
    const object = facts.objectOf(subject.key);
    if (object?.isApplied !== true || awaitsDeletion(subject, facts)) return [];
    return findingOf(subject, { object, record, facts }) ?? [];
  });
}

function findingOf(subject: Subject, context: Context): VersionFinding | undefined {
  const { object } = context;
  switch (subject.kind) {
    case "workload":
      return findingOfWorkload(subject, context);
    case "config":
      return findingOfConfig(subject, context) ?? findingOfNewNodes(subject, context);
    case "cron-job": {
      const job = subject.failedJob ?? jobsSince(subject, object)?.find(({ cannotStart }) => cannotStart)?.name;
      return job === undefined
        ? undefined
        : { kind: "cron-job", object: object.ref, job, hasFailed: job === subject.failedJob };
    }
    default:
      if (subject.service?.emptySince !== undefined) return { kind: "no-pods", object: object.ref };
      return object.lacksStatus ? { kind: "no-status", object: object.ref } : undefined;
  }
}

function findingOfWorkload(subject: WorkloadSubject, context: Context): VersionFinding | undefined {
  const { object } = context;
  const { ref, unready, template } = object;
  if (hasNoNodes(subject, object)) return { kind: "no-nodes", object: ref };
  if (object.isPastDeadline) return { kind: "deadline", object: ref };
  const isRolling = unready !== undefined && template?.isManual !== true;
  if (!isRolling && needsRestart(subject, context)) return { kind: "template", object: ref };
  return findingOfLostNodes(subject, context) ?? findingOfNewNodes(subject, context);
}

function findingOfConfig(subject: ConfigSubject, context: Context): VersionFinding | undefined {
  const { object, record } = context;
  // New Pods are on their way.
  const isReplaced = record.subjects.some(
    (each) => each.kind === "workload" && each.key === subject.key && !each.hasRun,
  );
  if (isReplaced || !needsRestart(subject, context)) return undefined;
  const { config, isRemoved } = subject;
  return { kind: "config", object: object.ref, config: parseRefKey(config), ...(isRemoved && { isRemoved }) };
}

/** Whether no Pod shows that a change runs. If one has it and keeps the workload unready, the workload's status says the rest. */
function needsRestart(subject: PodSubject, { object, record, facts }: Context): boolean {
  const own = ownPodsOf(subject, record, facts)?.pods;
  // The only Pod that had the change has gone with its node.
  const isGone = own?.length === 0 && object.pods?.pods.some(isServing) === true && subject.hasRun === true;
  const isUnready =
    object.unready !== undefined && standingIn(object, baselineOf(object, record, facts)).kind !== "ready";
  return isGone || (hasYetToRun(subject, facts) && !(isUnready && own?.some((pod) => !isServing(pod))));
}

/** A network plugin that takes a node down also keeps that node from reporting it. */
function findingOfLostNodes(subject: WorkloadSubject, { object, record }: Context): VersionFinding | undefined {
  const { pods: workload, template } = object;
  if (workload === undefined || template?.isHostNetwork !== true) return undefined;
  const { judged } = podsByNode(workload, { since: subject.since, lostBy: -Infinity, reboots: record.reboots });
  const isLost = ({ node }: PodFacts): boolean =>
    (workload.nodes.get(node)?.lostAt ?? -1) >= wholeSeconds(subject.since) && !subject.unreadyOn?.includes(node);
  const nodes = judged.filter((pod) => isLost(pod) && hasChange(subject, workload, pod)).map(({ node }) => node);
  return nodes.length === 0 ? undefined : { kind: "lost-node", object: object.ref, nodes: nodes.sort() };
}

/** A version may run only where an earlier one has prepared the node. But the new nodes may be the cause too. */
function findingOfNewNodes(subject: PodSubject, { object, record, facts }: Context): VersionFinding | undefined {
  const workload = object.pods;
  if (workload === undefined || (subject.kind === "config" && object.ignoresConfig)) return undefined;
  const { onNewNodes } = podsByNode(workload, { since: subject.since, lostBy: Infinity, reboots: record.reboots });
  const isBroken = (pod: PodFacts): boolean => {
    const dueAt = Math.max(pod.createdAt, nodeStartOf(pod, workload, record.reboots)) + NODE_STARTS_MS;
    // A container without a readiness probe is ready between its exits.
    const keepsExiting = pod.exits.some(
      ({ isRepeated, finishedAt }) => isRepeated && finishedAt > Math.max(dueAt, facts.now - NODE_STARTS_MS),
    );
    return pod.deletedAt === undefined && facts.now >= dueAt && (!pod.isReady || keepsExiting);
  };
  const nodes = onNewNodes.filter((pod) => isBroken(pod) && hasChange(subject, workload, pod)).map(({ node }) => node);
  return nodes.length < MIN_NEW_NODES ? undefined : { kind: "new-nodes", object: object.ref, nodes: nodes.sort() };
}
