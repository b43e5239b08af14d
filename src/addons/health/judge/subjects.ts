// What the cluster shows about each object that a version has to prove.
import { parseRefKey } from "../../../kubernetes/object/index.ts";
import type { PodFacts } from "../../../kubernetes/readiness/index.ts";
import type {
  ConfigSubject,
  CronSubject,
  PodSubject,
  ResourceSubject,
  Subject,
  WorkloadSubject,
} from "../../state/config-maps/saved-watches.ts";
import type { Facts, ObjectFacts, WorkloadPods } from "./facts.ts";
import { isServing, isUpdated, nodeStartOf, podsByNode, wholeSeconds } from "./pod-rules.ts";
import { baselineOf, standingIn } from "./readiness.ts";
import type { VersionRecord } from "./record.ts";
import { stableMsOf } from "./timer.ts";

/** The saved state has only the latest reboots. */
const KEPT_REBOOTS = 100;

export function isPodSubject(subject: Subject): subject is PodSubject {
  return subject.kind === "workload" || subject.kind === "config";
}

/** The record with what these facts add to its subjects. */
export function withObservations(record: VersionRecord, facts: Facts): VersionRecord {
  if (record.subjects.length === 0) return record;
  const rebooted = { ...record, reboots: rebootsOf(record, facts) };
  return { ...rebooted, subjects: record.subjects.flatMap((subject) => observed(subject, rebooted, facts) ?? []) };
}

function rebootsOf({ subjects, reboots }: VersionRecord, facts: Facts): VersionRecord["reboots"] {
  const found = subjects.flatMap(({ key, since }) => {
    const workload = facts.objectOf(key)?.pods;
    return (workload?.pods ?? []).flatMap((pod) => {
      const at = workload === undefined ? 0 : nodeStartOf(pod, workload, reboots);
      const known = Math.max(since, reboots?.[pod.node] ?? 0, workload?.nodes.get(pod.node)?.createdAt ?? 0);
      return at > known && pod.node !== "" ? [[pod.node, at] as const] : [];
    });
  });
  if (found.length === 0) return reboots;
  const all = [...Object.entries(reboots ?? {}), ...found].sort(([, a], [, b]) => a - b);
  return Object.fromEntries(all.slice(-KEPT_REBOOTS));
}

/** Undefined once the subject's question is answered. */
function observed(given: Subject, record: VersionRecord, facts: Facts): Subject | undefined {
  const object = facts.objectOf(given.key);
  const changed = given.kind === "config" ? configOf(given, facts) : object;
  if (object === undefined || changed === undefined) return undefined;
  if (!given.isApplied && !changed.isApplied) return given;
  if (given.isNew && !given.isApplied && changed.existedBefore(given.since)) return undefined;
  const since = Math.max(given.since, record.lastLook?.now ?? 0);
  const subject = given.isApplied ? given : { ...given, isApplied: true as const, since };
  switch (subject.kind) {
    case "workload":
      return object.isApplied ? withNodes(withRun(subject, record, facts), object) : subject;
    case "config":
      return withRun(subject, record, facts);
    case "cron-job":
      return observedCronJob(subject, object);
    default:
      return observedService(subject, record, facts);
  }
}

/** Undefined if the change is undone, or if a removed object has only moved to another add-on. */
function configOf(subject: ConfigSubject, facts: Facts): Pick<ObjectFacts, "isApplied" | "existedBefore"> | undefined {
  const declared = facts.objectOf(subject.config);
  if (subject.isRemoved !== true) return declared;
  return declared === undefined ? { isApplied: !facts.exists(subject.config), existedBefore: () => true } : undefined;
}

/** Whether a Pod runs with a subject's change. */
export function hasChange(subject: PodSubject, workload: WorkloadPods, pod: PodFacts): boolean {
  if (subject.kind === "workload") return isUpdated(workload, pod);
  const since = wholeSeconds(subject.since);
  return pod.startedAt >= since || pod.exits.some(({ startedAt }) => startedAt >= since);
}

/** The workload with only those Pods that have the change and count for it. Undefined while they are not known. */
export function ownPodsOf(subject: PodSubject, record: VersionRecord, facts: Facts): WorkloadPods | undefined {
  const object = facts.objectOf(subject.key);
  const workload = object?.pods;
  if (object?.isApplied !== true || workload === undefined || subject.isApplied !== true) return undefined;
  if (subject.kind === "config" && object.ignoresConfig) return undefined;
  const pods = workload.pods.filter((pod) => hasChange(subject, workload, pod));
  const baseline = { since: subject.since, lostBy: Infinity, reboots: record.reboots };
  return { ...workload, pods: podsByNode({ ...workload, pods }, baseline).judged };
}

/** Notes when the first Pod starts with the change, and when one is ready. */
function withRun<S extends PodSubject>(subject: S, record: VersionRecord, facts: Facts): S {
  if (subject.hasRun && subject.startedAt !== undefined) return subject;
  const { ready = 0, outdated = 0, updated = 0 } = facts.objectOf(subject.key)?.counts ?? {};
  const workload = ownPodsOf(subject, record, facts);
  const own = workload?.pods ?? [];
  // A container that has only exited once more does not show that the others have the change.
  const runsWhole = (pod: PodFacts): boolean =>
    subject.kind === "workload" || pod.startedAt >= wholeSeconds(subject.since);
  const hasReadyPod = own.some((pod) => isServing(pod) && runsWhole(pod));
  const hasRun = subject.kind === "config" ? hasReadyPod : updated > 0 && (hasReadyPod || ready > outdated);
  if (!hasRun && own.length === 0) return subject;
  return { ...subject, startedAt: subject.startedAt ?? facts.now, ...(hasRun && { hasRun }) };
}

/** Whether a subject has a change that could run here, and has not. */
export function hasYetToRun(subject: Subject, facts: Facts): boolean {
  const object = facts.objectOf(subject.key);
  if (object === undefined) return false;
  if (subject.kind === "resource") return subject.service !== undefined && subject.service.emptySince === undefined;
  if (!isPodSubject(subject) || subject.hasRun || object.counts?.wanted === 0) return false;
  return subject.kind === "workload" || !(object.ignoresConfig || awaitsDeletion(subject, facts));
}

/** A removed ConfigMap or Secret goes last, so a Pod that starts until then still reads it. */
export function awaitsDeletion(subject: Subject, { exists }: Facts): boolean {
  return subject.kind === "config" && subject.isRemoved === true && exists(subject.config);
}

function withNodes(subject: WorkloadSubject, object: ObjectFacts): WorkloadSubject {
  const { counts, hasFormerNode } = object;
  if (counts === undefined) return subject;
  if (!hasNoNodes(subject, object)) return { ...subject, isEmptied: undefined };
  if (subject.isEmptied || hasFormerNode === undefined) return subject;
  return hasFormerNode ? { ...subject, isEmptied: true } : { ...subject, ranOn: undefined };
}

/** Whether the version has taken a DaemonSet off all its nodes. That holds until the nodes are known to be gone. */
export function hasNoNodes({ ranOn }: WorkloadSubject, { isApplied, counts, hasReadyWhen }: ObjectFacts): boolean {
  return ranOn !== undefined && isApplied && counts?.wanted === 0 && !hasReadyWhen;
}

/** {@link hasNoNodes} for the object with this key. */
export function isEmptied(key: string, { subjects }: VersionRecord, facts: Pick<Facts, "objectOf">): boolean {
  const subject = subjects.find((each) => each.kind === "workload" && each.key === key);
  const object = subject && facts.objectOf(key);
  return subject?.kind === "workload" && object !== undefined && hasNoNodes(subject, object);
}

/** Whether the version's objects are applied and its workloads are ready, so that its Services have the Pods that they get. */
export function areWorkloadsReady(record: VersionRecord, facts: Facts): boolean {
  const isReady = (object: ObjectFacts): boolean =>
    object.unready === undefined || standingIn(object, baselineOf(object, record, facts)).kind === "ready";
  return (
    facts.unfinished === undefined && facts.objects.every((object) => object.template === undefined || isReady(object))
  );
}

function observedService(subject: ResourceSubject, record: VersionRecord, facts: Facts): ResourceSubject | undefined {
  const { service } = subject;
  const object = facts.objectOf(subject.key);
  if (service === undefined || object?.isApplied !== true) return subject;
  if (object.hasReadyWhen || object.selection === "fine") return undefined;
  if (object.selection === undefined || !areWorkloadsReady(record, facts)) return subject;
  return { ...subject, service: { ...service, hadPod: true, emptySince: service.emptySince ?? facts.now } };
}

/**
 * When a DaemonSet without nodes, or a Service without Pods, is rolled back. The same commit may bring whatever labels the
 * nodes or starts the Pods, so that waits a moment.
 */
export function emptiedFrom(subject: Subject, { limitMs }: Facts): number {
  return emptySince(subject) + stableMsOf(limitMs);
}

function emptySince(subject: Subject): number {
  if (subject.kind === "workload") return subject.isEmptied ? subject.since : Infinity;
  return (subject.kind === "resource" ? subject.service?.emptySince : undefined) ?? Infinity;
}

/** The first revision with a change that has crashed, or has emptied a DaemonSet or a Service. */
export function failsSince({ phase, subjects, revision }: VersionRecord): number | undefined {
  const crashed = phase.kind === "failed" ? phase.crash?.key : undefined;
  const hasCrashed = (subject: Subject): boolean =>
    subject.key === crashed && isPodSubject(subject) && subject.startedAt !== undefined;
  const failed = subjects.filter((subject) => hasCrashed(subject) || emptySince(subject) < Infinity);
  if (failed.length === 0 && crashed === undefined) return undefined;
  return Math.min(revision, ...failed.map((subject) => subject.revision ?? revision));
}

/** Only the CronJob's status tells of a Job that is gone. */
function observedCronJob(subject: CronSubject, facts: ObjectFacts): CronSubject | undefined {
  const jobs = jobsSince(subject, facts);
  const { scheduledAt = 0, succeededAt = 0, isActive } = facts.runs ?? {};
  const hasEnded = scheduledAt >= subject.since && !isActive && jobs?.length === 0;
  if (jobs?.some(({ outcome }) => outcome === "succeeded") || (hasEnded && succeededAt >= scheduledAt))
    return undefined;
  const gone = hasEnded ? `${parseRefKey(subject.key).name}-${scheduledAt / 60_000}` : undefined;
  return {
    ...subject,
    failedJob: subject.failedJob ?? jobs?.find(({ outcome }) => outcome === "failed")?.name ?? gone,
  };
}

/** The Jobs that have a CronJob's change. */
export function jobsSince({ since }: CronSubject, { jobs }: ObjectFacts): ObjectFacts["jobs"] {
  return jobs?.filter(({ createdAt }) => createdAt >= wholeSeconds(since));
}
