/**
 * # health: whether add-ons are ready
 *
 * Computes each add-on's readiness, makes add-ons wait for their dependencies, and requests an automatic rollback if a
 * new version does not become ready.
 *
 * Within `controllers/addon`, it may import only `state`, `overrides`, `candidates` and `versions`.
 */

export { rowsByAddon } from "./addon-rows.ts";
export { failureText } from "./failure-text.ts";
export { readIgnoredNodes } from "./pod-reader.ts";
export { readPodMask } from "./pod-secrets.ts";
export { describeNodes } from "./rollout-notes.ts";
export { unreadyAddons } from "./unready-addons.ts";
export { readUnreadyCause } from "./unready-cause.ts";
export { eventsAbout, podsOf, readLogEnd, replicaSetsOf, workloadResource } from "./workload-pods.ts";
