/**
 * # operations: what commands do with a set of add-ons
 *
 * One file for each thing that somebody asks for once: `pass.ts` plans or applies a directory, `explain.ts`, `fsck.ts`,
 * `lint.ts`, `adopt.ts` and `rights.ts` look at it, `issue-kubeconfig.ts` makes an account for it, `requests.ts` reads history and writes down what the daemon is to do.
 *
 * Invariants: an operation is handed its cluster, clock and log, and ends; it answers with plain data (`reports.ts`) that
 * holds no value of a Secret; what is decided about an object is decided by the engine, as for the daemon.
 *
 * It does not parse arguments, choose credentials, or print.
 */
export type { AdoptOptions } from "./adopt.ts";
export { adopt } from "./adopt-command.ts";
export { type ConfigMapNames, configMaps } from "./config-maps.ts";
export type { AuditQuery } from "./history.ts";
export {
  audit,
  diffRevisions,
  followAudit,
  history,
  pause,
  resume,
  rollback,
  showRevision,
  unpause,
  verifyAudit,
} from "./history.ts";
export type { HistoryPorts } from "./history-ports.ts";
export { type IssuedKubeconfig, requestToken } from "./issue-kubeconfig.ts";
export type { KubeconfigReport } from "./kubeconfig.ts";
export { kubeconfig } from "./kubeconfig.ts";
export { planOffline } from "./offline.ts";

export { rbac } from "./rbac.ts";
export type { RbacNames } from "./rbac-objects.ts";
export type * from "./reports.ts";
export {
  type Request,
  readHistory,
  readRevisionDiff,
  requestResume,
  requestRollback,
} from "./requests.ts";
export type { Right, RightsInput } from "./rights.ts";
export { applyOnce, applyPlan, confirmPrune, explain, fsck, lint, planOnce } from "./single-pass.ts";
export { sriovConfirm, sriovNamespace, sriovPlan, sriovStatus } from "./sriov-policies.ts";
export { explainStatus, readStatus, status, watchStatus } from "./status.ts";

export { eventsAbout, podsOf, readLogEnd, replicaSetsOf, workloadResource } from "./workload-pods.ts";
