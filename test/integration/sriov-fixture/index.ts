/**
 * # sriov-fixture: the fixture of the SriovOperatorConfig controller's tests
 *
 * {@link Operator} is one in-process controller in its own namespace. {@link installDefinitions} installs the CRDs,
 * with minimal ones for other projects' kinds. Cluster-scoped operands have fixed names, so only one operator, or its
 * replicas, can run at a time.
 */
export {
  CERTIFICATE,
  definitionOf,
  INFRASTRUCTURE,
  ISSUER,
  MACHINE_CONFIG,
  NETWORK_ATTACHMENT,
  PROMETHEUS_RULE,
  SERVICE_MONITOR,
} from "./definitions.ts";
export { DrainedNode } from "./drained-node.ts";
export { startDrains } from "./drains.ts";
export {
  BOTH_WEBHOOKS,
  conditionOf,
  createDaemonAccount,
  createNamespace,
  ENVIRONMENT,
  installDefinitions,
  isInSync,
  Operator,
  podOf,
  startOperator,
} from "./operator.ts";
export { collection, DEFAULT_OPERANDS, METRICS_OPERANDS, PROMETHEUS_OPERANDS, pathTo } from "./paths.ts";
