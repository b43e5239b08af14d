/**
 * # controllers/addon: the life cycle of add-ons
 *
 * The daemon (`reconciler.ts`), `apply` and `plan` share the reconcile loop in `loop.ts`. Each folder in this list imports
 * only from the folders before it:
 *
 * - `state`: reads and writes the state that is stored in the cluster
 * - `overrides`, `candidates`: combine files, overrides and rendered packages into one candidate version of each add-on
 * - `versions`: the stored record of each add-on, and `decide`, which chooses the add-on's active version
 * - `health`: readiness, dependencies and automatic rollback
 * - `install`: renders packages, runs Helm hooks, and adopts existing objects and Helm releases
 * - `revisions`, `status`, `control`: history, status reports, and users' pauses and confirmations
 *
 * Invariants:
 *
 * - An instance writes nothing until it has claimed ownership of the add-on set.
 * - A version is stored as active before it is applied.
 * - No log line, Event or status contains a value of a Secret.
 *
 * This module does not parse files, choose credentials or serve HTTP.
 */

export { valuesOfAddon } from "./addon-preview.ts";
export { applyAdmissionControls, treatedAdmission } from "./admission.ts";
export * from "./candidates/index.ts";
export * from "./control/index.ts";
export { endPreview, renderNow } from "./first-renders.ts";
export * from "./health/index.ts";
export * from "./install/index.ts";
export { AddonLoop, type LoopListener, type LoopOptions } from "./loop.ts";
export { errorsOf, heldChangesOf, pinsOf } from "./loop-status.ts";
export type { SetParts } from "./parts.ts";
export { AddonController, type AddonOptions, type AddonPorts } from "./reconciler.ts";
export type { SetOptions } from "./set-options.ts";
export * from "./state/index.ts";
export * from "./status/index.ts";
export { SETTLES_WITHIN_MS, untilIdle } from "./until-idle.ts";
export * from "./versions/index.ts";
