/**
 * # controllers/addon: the life cycle of add-ons
 *
 * `loop.ts` is the one loop of the daemon (`reconciler.ts`), `apply` and `plan`. Each folder imports only those before it:
 *
 * - `state`: reads and writes what the cluster stores
 * - `overrides`, `candidates`: files, overrides and renders become one candidate per add-on
 * - `versions`: the record of each add-on, and `decide`, which chooses its active version
 * - `health`: readiness, dependencies and automatic rollback
 * - `install`: renders, hooks and take-overs
 * - `revisions`, `status`, `control`: history, reports, and users' pauses and confirmations
 *
 * Invariants: nothing is written without a claim on the set; a version is stored as active before it is applied; no log line,
 * Event or status contains a value of a Secret.
 *
 * It does not parse files, choose credentials or serve HTTP.
 */

export { valuesOfAddon } from "./addon-preview.ts";
export { applyAdmissionControls, treatedAdmission } from "./admission.ts";
export { adviceOn, contestedFields } from "./candidates/contested.ts";
export { environmentConflict, environmentError, isInUse } from "./candidates/environment-rules.ts";
export {
  type DesiredAddons,
  desiredAddons,
  treatmentOfObject,
  UNLABELLED_ADVICE,
} from "./candidates/labels.ts";
export type { AddonSnapshot } from "./candidates/pipeline.ts";
export { loadOverrides } from "./candidates/pipeline.ts";
export type { UpgradeRules } from "./candidates/rules.ts";
export { upgradeRules, withRuleProblems } from "./candidates/rules.ts";
export { parseSourceName } from "./candidates/source-facts.ts";
export { pausedUntil } from "./control/pauses.ts";
export { currentTarget, objectsOfTarget } from "./control/renamed-pauses.ts";
export { rowsByAddon, unreadyIn } from "./health/addon-rows.ts";
export { failureText } from "./health/failure-text.ts";
export { readUnreadyCause } from "./health/unready-cause.ts";
export { eventsAbout, podsOf, readLogEnd, replicaSetsOf, workloadResource } from "./health/workload-pods.ts";
export { findReleases, NO_RELEASE } from "./install/helm-release.ts";
export type { PackagePlan } from "./install/package-plan.ts";
export { AddonLoop, type LoopListener, type LoopOptions } from "./loop.ts";
export { errorsOf, heldChangesOf, pinsOf } from "./loop-status.ts";
export type { SetOptions, SetParts } from "./parts.ts";
export { AddonController, type AddonOptions, type AddonPorts } from "./reconciler.ts";
export { addonAt, isAddonFile, matchingAddons } from "./state/addon.ts";
export {
  APPLYSET_ID_LABEL,
  applySetId,
  inventoryOf,
  parentRefOf,
  parseParent,
  TOOLING_ANNOTATION,
  toolNameOf,
} from "./state/applyset.ts";
export { ApplySetKeeper } from "./state/applyset-keeper.ts";
export {
  type Confirmed,
  type Control,
  confirmedDigest,
  isAbout,
  type Pause,
  type PauseTarget,
  type Pin,
  parseControl,
  staleConfirmation,
  targetId,
  watchControl,
} from "./state/control.ts";
export {
  removePauses,
  writeConfirmation,
  writePackageRequest,
  writePause,
  writePin,
  writeResume,
} from "./state/control-writes.ts";
export { formatEnvironment, parseEnvironment, writeEnvironment } from "./state/environment.ts";
export type { FormerState } from "./state/former-home.ts";
export { formerGuard, importFormer, readFormer } from "./state/former-home.ts";
export { ownerOf } from "./state/guard.ts";
export {
  APPLYSET_PART_OF_LABEL,
  addonIdentity,
  hostOf,
  KUBE_SYSTEM,
  namesOf,
  type SetNames,
  SYSTEM_NAMESPACE,
} from "./state/identity.ts";
export { askForAnswer, type LivenessPorts, watchStatusText } from "./state/liveness.ts";
export { olderNodes } from "./state/node-releases.ts";
export { CONFIG_MAPS, type OwnConfigMap, type OwnPorts, readOwn } from "./state/own-config-map.ts";
export { packageFoldersOf } from "./state/package-folders.ts";
export { decodeState, STATE_KEY, STATUS_KEY } from "./state/saved-state.ts";
export { SetClaim } from "./state/set-claim.ts";
export { unrecordedOf, unrecordedSince } from "./state/unrecorded.ts";
export type { AddonDetails } from "./status/addon-details.ts";
export { withGroupedAddons } from "./status/addon-groups.ts";
export { pauseReport, pinReport } from "./status/control-reports.ts";
export { heldDigest, heldReport } from "./status/held.ts";
export {
  type Covered,
  confirmationOf,
  fullDigestOf,
  shortDigestOf,
  shownIn,
  withFullDigest,
} from "./status/held-confirmation.ts";
export {
  canConfirm,
  DATA_WARNINGS,
  describeItem,
  describeItems,
  type ExplainedOutcome,
  type Explanation,
  explainRemovals,
  type HeldItem,
  isData,
  sizeOf,
} from "./status/held-explanation.ts";
export { prunePolicyFrom } from "./status/prune-settings.ts";
export { describeAbsence, problemReports, withHeldChanges } from "./status/status.ts";
export { byUrgency } from "./status/status-files.ts";
export { type OverridesReport, overridesReport } from "./status/status-overrides.ts";
export type * from "./status/status-reports.ts";
export type { AddonView, Spectator } from "./status/view.ts";
export { untilIdle } from "./until-idle.ts";
export { versionDigest } from "./versions/digests.ts";
