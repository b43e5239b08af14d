/**
 * # health: whether add-ons are ready
 *
 * Judges objects and versions by their Pods, their nodes and timers. The core decides from these verdicts what waits for a
 * dependency, and what is rolled back.
 *
 * `readers` turn the cluster into facts. `judge` is one pure function from a version's record and those facts to the next record;
 * it imports no client and no clock. `actions` delete Pods, test networks and keep logs. `judging.ts` connects the three, and
 * `records.ts` keeps the records.
 *
 * Pods, Jobs and Nodes are read only while a version is watched, or something is unready.
 */

export { describeNodes } from "./judge/readiness.ts";
export { readExcuse } from "./readers/excuses.ts";
export { failureText } from "./readers/failure-text.ts";
export { readPodMask } from "./readers/pod-secrets.ts";
export { TRIAL_PERMISSIONS } from "./readers/trial-access.ts";
export { readUnreadyCause } from "./readers/unready-cause.ts";
export { eventsAbout, podsOf, readLogEnd, replicaSetsOf, workloadResource } from "./readers/workload-pods.ts";
