/**
 * # daemon: the composition root
 *
 * The only place that wires folders together: settings in, operations out. The command line sees {@link operations} and
 * the reports they answer with.
 *
 * It decides nothing about an object; that is `converge`'s and the controllers' part.
 */
export { byUrgency } from "../controllers/addon/index.ts";
export type {
  SriovNodeChange,
  SriovPlanReport,
  SriovProblem,
  SriovStatusReport,
} from "../controllers/sriov/policies/index.ts";
export type { DashboardAddress } from "./dashboard-front.ts";
export type {
  AuditQuery,
  Environment,
  KubeconfigOptions,
  OperationIo,
  Operations,
  WebhookServer,
} from "./operations.ts";
export type { RbacOptions } from "./rbac-options.ts";
export * from "./reports.ts";
export type { DemoOptions, SandboxOptions } from "./sandbox-options.ts";
export { operations } from "./wired.ts";
