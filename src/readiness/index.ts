/**
 * # readiness: has the cluster done what an object asks for, and if not, why?
 *
 * The rules of kstatus (kubernetes-sigs/cli-utils), so that Keelson, kubectl plug-ins and other GitOps tools say the
 * same of the same object.
 *
 * Invariants: pure, no clock: the same object always has the same readiness; an unknown kind without conditions is
 * Current as soon as it exists.
 *
 * Why the Pods of a workload do not start is read from what others looked up (`why-unready.ts`).
 *
 * It does not wait, watch, or judge whether the object is the desired one.
 */

export { conditionOf } from "./fields.ts";
export {
  lostSince,
  type PodCounts,
  type PodFacts,
  podCounts,
  podFacts,
  type WorkloadFacts,
  workloadFacts,
} from "./pod-facts.ts";
export { type PodTrouble, podTrouble } from "./pod-trouble.ts";
export { rolloutProgress } from "./progress.ts";
export { readinessOf } from "./readiness.ts";
export type { Readiness, ReadinessKind } from "./verdict.ts";
export { type NextEvidence, nextEvidence, whyUnready } from "./why-unready.ts";
