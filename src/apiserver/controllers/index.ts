/**
 * # apiserver/controllers: a minimal kube-controller-manager
 *
 * Covers default ServiceAccounts, namespace deletion, garbage collection by owner references, simulated workload
 * readiness, and the kube-controller-manager Lease.
 *
 * Invariants: controllers write through the `apiserver/rest` module, like any client. They never write while another
 * write is in progress. A failed reconcile is retried on the next change.
 *
 * This module creates no ReplicaSets or Pods for workloads and no Endpoints for Services, and does not enforce quotas.
 */
export { type Controllers, type ControllersOptions, startControllers } from "./start.ts";
