/**
 * # install: installs, upgrades and uninstalls packages
 *
 * Renders charts and kustomizations, stores the renders, runs hooks, and takes over existing Helm releases.
 * `next-step.ts` chooses each package's next step.
 *
 * Within `controllers/addon`, it may import only `state`, `overrides`, `candidates`, `versions` and `health`.
 */

export { disposableHooks } from "./disposable-hooks.ts";
export { findReleases, type HelmRelease, type HelmRevision, NO_RELEASE, readRelease } from "./helm-release.ts";
export { inputDifferences } from "./helm-release-inputs.ts";
export type { PackagePlan } from "./package-plan.ts";
export { previewTakeOver } from "./take-over-preview.ts";
