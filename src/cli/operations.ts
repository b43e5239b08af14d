// The functions that commands call. They are gathered here so that they can be loaded on demand (`backend.ts`).
export { run, sriovWebhook } from "../daemon/index.ts";
export { openDashboard } from "../dashboard/index.ts";
export {
  adopt,
  apply,
  applyPlan,
  audit,
  configMaps,
  confirmPrune,
  diffRevisions,
  explain,
  explainStatus,
  followAudit,
  fsck,
  history,
  kubeconfig,
  lint,
  pause,
  plan,
  planOffline,
  rbac,
  resume,
  rollback,
  showRevision,
  sriovConfirm,
  sriovPlan,
  sriovStatus,
  status,
  unpause,
  verifyAudit,
  watchStatus,
} from "../operations/index.ts";
export { demo, sandbox } from "../sandbox/index.ts";
