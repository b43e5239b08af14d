/**
 * # packages: installs, upgrades and uninstalls packages
 *
 * Carries out the tasks that `decide` decides on: renders charts and kustomizations, runs hooks, and takes over existing Helm
 * releases. Each result goes into the stored state. Memory has only the errors of steps, and the renders of a plan.
 */
export {
  findReleases,
  type HelmRelease,
  type HelmRevision,
  NO_RELEASE,
  readRelease,
} from "../take-over/helm-release.ts";
export { inputDifferences } from "../take-over/helm-release-inputs.ts";
export {
  describeManager,
  MANAGER_KINDS,
  type OtherManager,
  releaseOfHelmRelease,
  SUSPEND_FLAGS,
  stepsToStop,
  UNMANAGE_FLAGS,
} from "../take-over/other-managers.ts";
export { previewObjects, previewRender, previewTakeOver } from "../take-over/preview.ts";
export type { PackagePlan } from "./package-plan.ts";
