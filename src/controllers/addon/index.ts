/**
 * # controllers/addon: the life cycle of add-ons
 *
 * `loop.ts` is the one loop of the daemon (`reconciler.ts`), `apply` and `plan`. A folder imports only earlier ones:
 *
 * - `state`: reads and writes the state in the cluster
 * - `overrides`, `candidates`: files, overrides and renders become one candidate per add-on
 * - `versions`: the record of each add-on, and `decide`, which chooses its active version
 * - `health`: readiness, dependencies and automatic rollback
 * - `install`: renders, hooks and take-overs
 * - `revisions`, `status`, `control`: history, reports, and users' pauses and confirmations
 *
 * Invariants: nothing is written without a claim on the set; a version is stored as active before it is applied; no log line,
 * Event or status contains a value of a Secret.
 *
 * This module does not parse files, choose credentials or serve HTTP.
 */

export { valuesOfAddon } from "./addon-preview.ts";
export { applyAdmissionControls, treatedAdmission } from "./admission.ts";
export * from "./candidates/index.ts";
export * from "./control/index.ts";
export * from "./health/index.ts";
export * from "./install/index.ts";
export { AddonLoop, type LoopListener, type LoopOptions } from "./loop.ts";
export { errorsOf, heldChangesOf, pinsOf } from "./loop-status.ts";
export type { SetParts } from "./parts.ts";
export { AddonController, type AddonOptions, type AddonPorts } from "./reconciler.ts";
export type { SetOptions } from "./set-options.ts";
export * from "./state/index.ts";
export * from "./status/index.ts";
export { untilIdle } from "./until-idle.ts";
export * from "./versions/index.ts";
