import type { ReadinessKind } from "../readiness/index.ts";
import type { DesiredObject } from "./desired.ts";
import type { JobBackoff } from "./live/finished-jobs.ts";
import { type Baseline, equalsBaseline, type LiveRecord } from "./live/record.ts";
import type { Decision, Reason } from "./step.ts";

/** What a decision about an object depends on. */
export interface ObjectFacts {
  readonly desired: DesiredObject | undefined;
  readonly live: LiveRecord | undefined;
  readonly baseline: Baseline | undefined;
  /** An earlier process found the live object in sync, in this very state: see `LiveRecord.fingerprint`. */
  readonly isVerified?: boolean;
  /** It was seen in the cluster since it is desired. */
  readonly wasThere: boolean;
  /** It is gone, or going, because its work is done: see `FinishedJobs`. */
  readonly isDone: boolean;
  readonly jobBackoff?: JobBackoff | undefined;
  /** It is known whether the object is there: a watch has told, or it was looked up. */
  readonly isKnown: boolean;
  /** Until when (wall clock, milliseconds) nothing is to be written to it; undefined: it is not paused. */
  readonly pausedUntil: number | undefined;
}

// Thousands of rows hold the same decision: it is kept once.
const UNKNOWN: Decision = { kind: "unknown" };
const CONVERGED: Decision = { kind: "converged" };
const IGNORED: Decision = { kind: "ignored" };

/**
 * Decides about one object, as far as that follows from the object alone. The single pass, the daemon, `plan` and the
 * sandbox all ask this function; nothing else decides. What is to be removed is judged by `judgeRemovals`. Pure.
 */
export function decide(facts: ObjectFacts): Decision {
  const { desired, pausedUntil } = facts;
  if (desired === undefined) return decideUndesired(facts);
  const decision = decideDesired(desired, facts);
  if (decision.kind !== "step" || pausedUntil === undefined) return decision;
  return { kind: "paused", step: decision.step, until: pausedUntil };
}

function decideUndesired({ live, isKnown }: ObjectFacts): Decision {
  // Whatever its mode, an object of a package is orphaned if the package becomes `Unmanaged`.
  if (live?.package !== undefined && live.terminating === undefined)
    return isKnown ? { kind: "candidate", live } : UNKNOWN;
  if (live === undefined || live.classLabels.length === 0) return IGNORED;
  // Labels alone prove nothing. Each Service has Endpoints with a copy of its labels: they are not to be judged again and again.
  // Controllers copy annotations too: the ControllerRevisions of a DaemonSet have its last-applied annotation.
  if (!live.hasApplyEntry && (!(live.hasLastApplied || live.isRestored) || live.hasController)) return IGNORED;
  if (live.terminating === undefined) return isKnown ? { kind: "candidate", live } : UNKNOWN;
  // What of ours hangs in its deletion is told until it is gone.
  return live.isProven && live.terminating.length > 0
    ? { kind: "blocked", detail: `it was removed from the set, and ${deletingDetail(live.terminating)}` }
    : IGNORED;
}

function decideDesired(desired: DesiredObject, facts: ObjectFacts): Decision {
  const { live, isKnown } = facts;
  if (desired.resource === undefined) {
    // A kind that is not served has no objects.
    if (desired.mode === "Absent") return CONVERGED;
    return { kind: "blocked", detail: "the API server does not serve its kind" };
  }
  if (!isKnown) return UNKNOWN;
  if (desired.mode === "Absent") return decideAbsent(desired, live);
  if (facts.isDone) return CONVERGED;
  if (facts.jobBackoff !== undefined) return { kind: "blocked", detail: facts.jobBackoff.detail };
  if (live?.terminating !== undefined) return { kind: "blocked", detail: terminatingDetail(live.terminating) };
  if (live === undefined) return decideAbsence(desired, facts);
  return desired.mode === "Reconcile" ? decideReconcile(desired, live, facts) : decideEnsure(desired, live);
}

function decideAbsent({ key }: DesiredObject, live: LiveRecord | undefined): Decision {
  if (live === undefined) return CONVERGED;
  if (live.terminating !== undefined) return { kind: "blocked", detail: deletingDetail(live.terminating) };
  return { kind: "step", step: { kind: "delete", key, live, reason: { kind: "unwanted" } } };
}

function terminatingDetail(finalizers: readonly string[]): string {
  return `${deletingDetail(finalizers)}: it will be recreated afterwards`;
}

function deletingDetail(finalizers: readonly string[]): string {
  return finalizers.length === 0 ? "it is being deleted" : `it is being deleted (finalizers: ${finalizers.join(", ")})`;
}

function decideAbsence(desired: DesiredObject, { wasThere }: ObjectFacts): Decision {
  const { key, mode } = desired;
  const reason: Reason = { kind: wasThere ? "deleted" : "missing" };
  return { kind: "step", step: { kind: mode === "Reconcile" ? "create" : "ensure", key, desired, reason } };
}

function decideReconcile(desired: DesiredObject, live: LiveRecord, facts: ObjectFacts): Decision {
  const [{ key }, { baseline }] = [desired, facts];
  if (isConverged(desired, live, facts)) return CONVERGED;
  return { kind: "step", step: { kind: "apply", key, desired, live, reason: applyReason(desired, live, baseline) } };
}

/** Converged: equal to what our last apply left, or, before any apply of this process, the same text by text. */
function isConverged(desired: DesiredObject, live: LiveRecord, { baseline, isVerified = false }: ObjectFacts): boolean {
  if (baseline === undefined) return (live.holdsDesired || isVerified) && live.applied === desired.digest;
  const isSame = live.hasYielded === true || equalsBaseline(live, baseline);
  return baseline.digest === desired.digest && isSame && live.isTrackingReliable;
}

function applyReason(desired: DesiredObject, live: LiveRecord, baseline: Baseline | undefined): Reason {
  const { file, line } = desired.origin;
  const changed: Reason = { kind: "changed", file, line, ...(desired.manifest.overridden && { isOverridden: true }) };
  if (baseline !== undefined && baseline.digest !== desired.digest) return changed;
  if (baseline === undefined && !live.hasApplyEntry) return { kind: "adopted" };
  if (baseline === undefined && live.applied !== desired.digest) return changed;
  if (baseline === undefined && live.drift.length === 0) return { kind: "unverified" };
  return {
    kind: "drifted",
    // Not read yet: see `observe`.
    get fields() {
      return live.drift;
    },
  };
}

function decideEnsure(desired: DesiredObject, live: LiveRecord): Decision {
  const { key } = desired;
  // Ours from the time when its file said Reconcile: as long as our Apply entry holds the label it would count as ours to prune.
  if (!live.ownsModeLabel && !live.isProven) return CONVERGED;
  return { kind: "step", step: { kind: "relabel", key, desired, live, reason: { kind: "mode-changed" } } };
}

/** What the cluster has made of a desired object; undefined where only its metadata was seen. */
export function readinessIn({
  live,
  decision,
  jobBackoff,
}: Pick<ObjectFacts, "live" | "jobBackoff"> & { readonly decision: Decision }): ReadinessKind | "NotFound" | undefined {
  if (jobBackoff !== undefined) return "Failed";
  // The TTL of a Job that has succeeded may be deleting it, or have deleted it.
  if (decision.kind === "converged" && (live === undefined || live.expires === 0)) return "Current";
  return live === undefined ? "NotFound" : live.readiness;
}
