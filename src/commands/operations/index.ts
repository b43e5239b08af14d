/**
 * # operations: what commands do with a set of add-ons
 *
 * Each command has one file, named after the command. If the dashboard offers the command too, that file also exports a
 * function that takes an open client. `apply/open-loop.ts` starts the reconcile loop that `plan`, `apply`, `explain` and `fsck`
 * share.
 *
 * `preview/` plans without a user's request and with it, and subtracts the plans. If a rollback has no complete plan,
 * `preview/stored.ts` lists what the state suggests.
 *
 * `review/` is `plan --base`. `scope.ts` picks the add-ons that take part, and `stand-ins.ts` creates what they need
 * from the others and from the cluster. Each API, `lookup` or placeholder that only a cluster knows is a question.
 * `assumptions.ts` renders a package with the usual answers and with the opposite ones, `dependence.ts` marks what
 * differs, and `doubts.ts` tells which errors hold with every answer. `shared-renders.ts` renders each input once for
 * all environments.
 *
 * Invariants: An operation returns plain data (see `reports.ts`), which includes Secret values only if the user asks for them.
 * Every decision about an object is made by the reconciliation engine, which the daemon uses too.
 *
 * This module does not parse arguments or print.
 */

export { type IssuedKubeconfig, requestToken } from "./access/issue-kubeconfig.ts";
export type { KubeconfigReport } from "./access/kubeconfig.ts";
export { kubeconfig } from "./access/kubeconfig.ts";
export type { Permission, PermissionsInput } from "./access/permission.ts";
export { rbac } from "./access/rbac.ts";
export type { RbacNames } from "./access/rbac-objects.ts";
export { add } from "./add/add.ts";
export { type AddedFile, type ChartTools, chartArchive } from "./add/chart.ts";
export { ChartOrigins, ORIGIN_ANNOTATION } from "./add/chart-origin.ts";
export { describeClearSecret, isEncrypted } from "./add/clear-secrets.ts";
export { FileRoot } from "./add/file-root.ts";
export { install } from "./add/files.ts";
export { withChanges } from "./add/kustomization-edit.ts";
export { withoutCredentials } from "./add/origin-record.ts";
export { type OutdatedReport, outdated } from "./add/outdated.ts";
export type { AddReport } from "./add/package.ts";
export { type Placed, type Placing, placeChart, placeResources } from "./add/place.ts";
export { COPIED, downloading, Placement } from "./add/placement.ts";
export { downloadFile } from "./add/remote-file.ts";
export { descriptorTree } from "./add/yaml-edit.ts";
export { apply, applyPlan } from "./apply/apply.ts";
export { publishedPlan } from "./apply/foreign-values.ts";
export type { PassOptions, PassPorts } from "./apply/open-loop.ts";
export { plan, planOffline } from "./apply/plan.ts";
export { changedLines } from "./changed-lines.ts";
export type { AdoptOptions } from "./control/adopt.ts";
export { adopt } from "./control/adopt.ts";
export { type EnvironmentReport, environment } from "./control/environment.ts";
export { adoptRelease, refresh } from "./control/package-requests.ts";
export { pause } from "./control/pause.ts";
export { type Confirmation, confirmationsOf, confirmPrune, unaskedDigest } from "./control/prune.ts";
export type * from "./control/reports.ts";
export { requestResume, resume } from "./control/resume.ts";
export { checkResume } from "./control/resume-check.ts";
export { requestRetry, retry, skipCheck } from "./control/retry.ts";
export { sync } from "./control/sync.ts";
export { unpause } from "./control/unpause.ts";
export { acceptStateLoss } from "./history/accept-loss.ts";
export { type AuditQuery, audit, followAudit, verifyAudit } from "./history/audit.ts";
export type { DiffQuery } from "./history/diff.ts";
export { diffRevisions, readRevisionDiff } from "./history/diff.ts";
export { fsck } from "./history/fsck.ts";
export { history, historyOf, rejectedRevisions } from "./history/history.ts";
export type { HistoryPorts } from "./history/history-ports.ts";
export { type HistorySet, readHistorySet } from "./history/history-ports.ts";
export { outcomeText, resultText } from "./history/outcome-text.ts";
export type * from "./history/reports.ts";
export type { RollbackTarget } from "./history/rollback.ts";
export { previousRevision, previousRevisionIn, requestRollback, rollback } from "./history/rollback.ts";
export { showRevision } from "./history/show.ts";
export { checkAdded } from "./offline/check-added.ts";
export { type ConfigMapNames, configMaps } from "./offline/config-maps.ts";
export { loadVariants } from "./offline/environment-files.ts";
export { images } from "./offline/images.ts";
export { lint } from "./offline/lint.ts";
export { override } from "./offline/override.ts";
export { describeOffline, renderPackage } from "./offline/render-packages.ts";
export { type ValuesReport, values, valuesOffline } from "./offline/values.ts";
export { deletes, type Effect, type Effects, effectsOf, gapOf, pauseWarnings, sentence } from "./preview/effects.ts";
export { type Planner, type Plans, planAction, plannerOf } from "./preview/plans.ts";
export { previewRollback, type RollbackPreview, readRollbackPreview } from "./preview/rollback.ts";
export type * from "./reports.ts";
export type * from "./review/report.ts";
export { review } from "./review/review.ts";
export { addonsToExplain, type Explained, explainAddon } from "./status/addon-causes.ts";
export { addonOfItem, latestNotes, mayLeaveOut, statusOfAddon } from "./status/addon-status.ts";
export { type ContextStatus, type SelectedContext, selectContexts, statusOfContexts } from "./status/contexts.ts";
export { delivery } from "./status/delivery.ts";
export { excuses } from "./status/excuses.ts";
export { explain } from "./status/explain.ts";
export { readKeptFailures } from "./status/kept-failures.ts";
export {
  explainStatus,
  leaseReport,
  readStatus,
  selectedStatus,
  status,
  storedStatusView,
  watchStatus,
} from "./status/status.ts";
