/**
 * # apiserver/controllers: a minimal kube-controller-manager
 *
 * Covers default ServiceAccounts, namespace deletion, garbage collection by owner references, simulated workload
 * readiness, and the kube-controller-manager Lease.
 *
 * Invariants: controllers write through `rest` like any client, and never inside another write; a failed pass is
 * retried on the next change.
 *
 * It creates no ReplicaSets or Pods for workloads and no Endpoints for Services, and does not enforce quotas.
 */
export { type Controllers, type ControllersOptions, startControllers } from "./start.ts";
