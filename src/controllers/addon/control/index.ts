/**
 * # control: acts on users' requests
 *
 * Applies the pauses, pins and confirmations that users write to the control ConfigMap. `state/control.ts` parses that
 * ConfigMap.
 *
 * Within `controllers/addon`, it may import only `state`, `overrides`, `candidates`, `versions`, `health`, `install`,
 * `revisions` and `status`.
 */

export { describeTarget, pausedUntil } from "./pauses.ts";
export { withAutomaticPins } from "./pin-changes.ts";
