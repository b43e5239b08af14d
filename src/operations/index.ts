/**
 * # operations: what commands do with a set of add-ons
 *
 * One file per command, named after it. `pass.ts` is the single pass that `plan`, `apply`, `explain` and `fsck` share. If the
 * dashboard offers a command too, its file also exports a function that takes an open client.
 *
 * Invariants: an operation returns plain data (`reports.ts`) without the values of Secrets, unless the user asks for them; the
 * engine makes every decision about an object, as it does for the daemon.
 *
 * It does not parse arguments or print.
 */

export { add } from "./add.ts";
export type { AddReport } from "./add-package.ts";
export { revisionOfAddon } from "./addon-name.ts";
export { addonOfItem, latestNotes, statusOfAddon } from "./addon-status.ts";
export type { AdoptOptions } from "./adopt.ts";
export { adopt } from "./adopt.ts";
export { apply, applyPlan } from "./apply.ts";
export { type AuditQuery, audit, followAudit, verifyAudit } from "./audit.ts";
export { type ConfigMapNames, configMaps } from "./config-maps.ts";
export { delivery } from "./delivery.ts";
export type { DiffQuery } from "./diff.ts";
export { diffRevisions, readRevisionDiff } from "./diff.ts";
export { type EnvironmentReport, environment } from "./environment.ts";
export { explain } from "./explain.ts";
export { fsck } from "./fsck.ts";
export { history, readHistory } from "./history.ts";
export type { HistoryPorts } from "./history-ports.ts";
export { images } from "./images.ts";
export { type IssuedKubeconfig, requestToken } from "./issue-kubeconfig.ts";
export type { KubeconfigReport } from "./kubeconfig.ts";
export { kubeconfig } from "./kubeconfig.ts";
export { lint } from "./lint.ts";
export type { PassOptions, PassPorts } from "./open-loop.ts";
export { type OutdatedReport, outdated } from "./outdated.ts";
export { override } from "./override.ts";
export { adoptRelease, refresh } from "./package-requests.ts";
export { pause } from "./pause.ts";
export { plan, planOffline } from "./plan.ts";
export { type Confirmation, confirmationsOf, confirmPrune, unaskedDigest } from "./prune.ts";
export { rbac } from "./rbac.ts";
export type { RbacNames } from "./rbac-objects.ts";
export { findRejectedRevisions } from "./rejected-revisions.ts";
export { renderPackage } from "./render-packages.ts";
export type * from "./reports.ts";
export { requestResume, resume } from "./resume.ts";
export { requestRetry, retry } from "./retry.ts";
export type { Right, RightsInput } from "./rights.ts";
export type { RollbackTarget } from "./rollback.ts";
export { findPreviousRevision, previousRevision, requestRollback, rollback } from "./rollback.ts";
export { showRevision } from "./show.ts";
export { sriovNamespace } from "./sriov/installation.ts";
export { type Migration, sriovMigrate } from "./sriov/migrate.ts";
export { type SriovObjectChange, type SriovPlan, sriovConfirm, sriovPlan } from "./sriov/plan.ts";
export { sriovStatus } from "./sriov/status.ts";
export { explainStatus, readStatus, status, watchStatus } from "./status.ts";
export { unpause } from "./unpause.ts";
export { type ValuesReport, values, valuesOffline } from "./values.ts";
