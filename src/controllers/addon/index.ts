/**
 * # controllers/addon: the addon manager
 *
 * A directory of labelled manifests, kept true in a cluster: `desired.ts` reads the labels, `reconciler.ts` runs the
 * daemon (start-up waits, admission controls, election, interval), `status.ts` says how things stand. What is decided
 * about an object is the engine's part; what commands do with the same parts is that of `operations`.
 *
 * Invariants: nothing is written without the lead; everything said in log, Events and status is said once until it
 * changes, and holds no value of a Secret; what has to survive a restart stands in the status ConfigMap.
 *
 * It does not parse files, choose among credentials, or serve HTTP.
 */

export { addonAt, isAddonFile, matchingAddons } from "./addon.ts";
export { applyAdmissionControls, treatedAdmission } from "./admission.ts";
export {
  APPLYSET_ID_LABEL,
  applySetId,
  inventoryOf,
  parentRefOf,
  parseParent,
  TOOLING_ANNOTATION,
  toolNameOf,
} from "./applyset.ts";
export { ApplySetKeeper } from "./applyset-keeper.ts";
export type { Control } from "./control/control.ts";
export {
  confirmedDigest,
  type Hold,
  holdReport,
  NOTHING_SAID,
  type Pause,
  type PauseTarget,
  parseControl,
  pauseReport,
  removePauses,
  staleConfirmation,
  targetId,
  writeConfirmation,
  writeHold,
  writePackageRequest,
  writePause,
  writeResume,
} from "./control/control.ts";
export { pausedUntil } from "./control/pauses.ts";
export { frozenBy, isManualPin, loadPins, pinnedRevisions, pinReports } from "./control/pins.ts";
export { suspensionOf } from "./control/suspension.ts";
export { adviceOn, contestedFields } from "./desired/contested.ts";
export {
  type DesiredAddons,
  desiredAddons,
  treatmentOfObject,
  UNLABELLED_ADVICE,
} from "./desired/labels.ts";
export type { Pinned } from "./desired/pinned.ts";
export { describeRollback, heldInput, withPins } from "./desired/pinned.ts";
export type { AddonSnapshot, Pipeline } from "./desired/pipeline.ts";
export { loadOverrides } from "./desired/pipeline.ts";
export type { FormerState } from "./former-home.ts";
export { formerGuard, importFormer, readFormer } from "./former-home.ts";
export { InstanceGuard } from "./guard.ts";
export {
  APPLYSET_PART_OF_LABEL,
  addonIdentity,
  hostOf,
  KUBE_SYSTEM,
  namesOf,
  type SetNames,
  SYSTEM_NAMESPACE,
} from "./identity.ts";
export { CONFIG_MAPS, type OwnPorts, readOwn } from "./own-config-map.ts";
export { releaseSecrets } from "./packages/helm-release.ts";
export { packageFoldersOf } from "./packages/package-folders.ts";
export type { PackagePlan } from "./packages/package-plan.ts";
export { readsCluster } from "./packages/render-loop.ts";
export { AddonController, type AddonOptions, type AddonPorts } from "./reconciler.ts";
export { changeEntry, type Entry } from "./revisions/journal-entries.ts";
export { type AddonSet, buildSet, type SetOptions } from "./set.ts";
export { ChangeMemory } from "./status/change-memory.ts";
export { failureText } from "./status/failure-text.ts";
export { confirmedBy, heldDigest, heldReport } from "./status/held.ts";
export { askForAnswer, type LivenessPorts, watchStatusText } from "./status/liveness.ts";
export { decodeState, STATE_KEY, STATUS_KEY, savedState } from "./status/state.ts";
export { describeAbsence, problemReports, statusReport } from "./status/status.ts";
export { byUrgency } from "./status/status-files.ts";
export { type OverridesReport, overridesReport } from "./status/status-overrides.ts";
export type * from "./status/status-reports.ts";
export { StatusWriter } from "./status/status-writer.ts";
export { readUnreadyCause } from "./status/unready-cause.ts";
export { eventsAbout, podsOf, readLogEnd, replicaSetsOf, workloadResource } from "./status/workload-pods.ts";
export { delayedAddons, rowsByAddon, unreadyIn } from "./upgrades/addon-rows.ts";
export { endAutomaticPin } from "./upgrades/rollback-requests.ts";
export type { UpgradeRules } from "./upgrades/rules.ts";
export { NO_RULES, upgradeRules, withRuleProblems } from "./upgrades/rules.ts";
export { isSupersededPin } from "./upgrades/versions.ts";
export type { AddonView, Spectator } from "./view.ts";
