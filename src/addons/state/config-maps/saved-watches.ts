// What has been observed of the versions that have yet to prove themselves. Times are milliseconds since the epoch.
import * as v from "valibot";

/** The verdicts' part of the saved state. */
export interface SavedWatches {
  /** A version up to this revision that has no watch has passed, or ran before Keelson judged versions. */
  readonly revision: number;
  /** Of that revision, this holds only for these add-ons. Others can still join it. */
  readonly addons: readonly string[];
  readonly watches: readonly VersionWatch[];
}

/** What is stored of the record of one active version. */
export interface VersionWatch {
  readonly addon: string;
  readonly revision: number;
  readonly phase: Phase;
  readonly subjects: readonly Subject[];
  /** By node: when it has rebooted since the apply. A Pod shows that only until its next exit. */
  readonly reboots?: Readonly<Record<string, number>> | undefined;
}

/** How far a version has got. `passed`: only CronJobs may have yet to run. */
export type Phase = { readonly kind: "on-trial" } | RollingOut | Watched | Failed | { readonly kind: "passed" };

/** The version has not stayed ready yet. */
export interface RollingOut {
  readonly kind: "rolling-out";
  /** When its objects were first ready, even for a moment. */
  readonly firstReadyAt?: number | undefined;
}

/** The version has stayed ready, and must now run without crashes. */
export interface Watched {
  readonly kind: "watched";
  /** When this phase began. */
  readonly since: number;
  /** For how long Keelson has seen the version run well. */
  readonly watchedMs: number;
  readonly firstCrashAt?: number | undefined;
}

/** A failure can end, so the version goes on through the phase `meanwhile`. */
export interface Failed {
  readonly kind: "failed";
  /** Set if crashes have made it fail. `at` is the last one. The other failures last as long as the cluster shows them. */
  readonly crash?: { readonly key: string; readonly message: string; readonly at: number } | undefined;
  readonly meanwhile: RollingOut | Watched;
}

/** An object that the version has changed, or whose open question it has inherited. */
export type Subject = PodSubject | CronSubject | ResourceSubject;

/** A subject that only new Pods can prove. */
export type PodSubject = WorkloadSubject | ConfigSubject;

interface Changed {
  readonly key: string;
  /** The revision that has brought the change. */
  readonly revision?: number | undefined;
  /** When the change was decided. Once `isApplied` is set: the last time at which it had not been written. */
  readonly since: number;
  readonly isApplied?: true | undefined;
  /** The object was not in the set before. If it turns out to have existed, it was only taken over. */
  readonly isNew?: true | undefined;
}

interface ChangedPods extends Changed {
  /** When a Pod first started with the change. */
  readonly startedAt?: number | undefined;
  /** Such a Pod has been ready. */
  readonly hasRun?: true | undefined;
  /** The earlier Pods crashed too. */
  readonly crashedBefore?: true | undefined;
  /** The first nodes on which an earlier Pod was not ready, or had just crashed. */
  readonly unreadyOn?: readonly string[] | undefined;
}

/** A Deployment, DaemonSet or StatefulSet with a new Pod template. */
export interface WorkloadSubject extends ChangedPods {
  readonly kind: "workload";
  /** Set if the version has changed where a DaemonSet with Pods runs: the first nodes that ran it, if they are known. */
  readonly ranOn?: readonly string[] | undefined;
  /** That DaemonSet matches no node. */
  readonly isEmptied?: true | undefined;
}

/** A workload that reads changed data of the ConfigMap or Secret `config`. `base` is the revision whose data its Pods have. */
export interface ConfigSubject extends ChangedPods {
  readonly kind: "config";
  readonly config: string;
  readonly base: number;
  /** The change is the deletion of `config`. */
  readonly isRemoved?: true | undefined;
}

/** A CronJob with a new Job template, or with changed configuration. */
export interface CronSubject extends Changed {
  readonly kind: "cron-job";
  readonly failedJob?: string | undefined;
}

/** A changed resource whose kind needs a status, or a Service that may have lost its Pods. */
export interface ResourceSubject extends Changed {
  readonly kind: "resource";
  readonly service?: ServiceChange | undefined;
}

/** The version has changed a Service's selector, or the labels of the Pods that it selected. */
export interface ServiceChange {
  /** The earlier selector, as a label selector of a list request. */
  readonly selector: string;
  /** A workload of the set had a ready Pod behind the Service. */
  readonly hadPod?: true | undefined;
  /** Since when the Service has been known to select no Pod. */
  readonly emptySince?: number | undefined;
}

const TIME = v.optional(v.number());
const FLAG = v.optional(v.literal(true));
const TEXTS = v.array(v.string());
const CHANGED = { key: v.string(), revision: v.optional(v.number()), since: v.number(), isApplied: FLAG, isNew: FLAG };
const PODS = { ...CHANGED, startedAt: TIME, hasRun: FLAG, crashedBefore: FLAG, unreadyOn: v.optional(TEXTS) };
const SERVICE = v.object({ selector: v.string(), hadPod: FLAG, emptySince: TIME });
/** A leader drops the whole saved state if it does not know a kind. So a new subject gets a new field instead. */
const SUBJECT = v.variant("kind", [
  v.object({ ...PODS, kind: v.literal("workload"), isEmptied: FLAG, ranOn: v.optional(TEXTS) }),
  v.object({ ...PODS, kind: v.literal("config"), config: v.string(), base: v.number(), isRemoved: FLAG }),
  v.object({ ...CHANGED, kind: v.literal("cron-job"), failedJob: v.optional(v.string()) }),
  v.object({ ...CHANGED, kind: v.literal("resource"), service: v.optional(SERVICE) }),
]);
const RUNNING = [
  v.object({ kind: v.literal("rolling-out"), firstReadyAt: TIME }),
  v.object({ kind: v.literal("watched"), since: v.number(), watchedMs: v.number(), firstCrashAt: TIME }),
] as const;
const PHASE = v.variant("kind", [
  ...RUNNING,
  v.object({ kind: v.literal("on-trial") }),
  v.object({ kind: v.literal("passed") }),
  v.object({
    kind: v.literal("failed"),
    crash: v.optional(v.object({ key: v.string(), message: v.string(), at: v.number() })),
    meanwhile: v.variant("kind", RUNNING),
  }),
]);

/**
 * A watch without a phase is valid, and `migration` gives it one.
 *
 * @internal
 */
export const SAVED_WATCHES: v.GenericSchema<unknown, SavedWatches> = v.object({
  revision: v.number(),
  addons: TEXTS,
  watches: v.array(
    v.object({
      addon: v.string(),
      revision: v.number(),
      phase: v.optional(PHASE, { kind: "rolling-out" }),
      subjects: v.array(SUBJECT),
      reboots: v.optional(v.record(v.string(), v.number())),
    }),
  ),
});
