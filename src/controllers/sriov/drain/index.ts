/**
 * # controllers/sriov/drain: drains nodes for their config daemons
 *
 * A config daemon requests a drain with an annotation on its Node, and waits for DrainComplete on its node state. In
 * between, the controller takes a drain slot (a pool has `maxUnavailable` of them), pauses the node's MachineConfigPool
 * on OpenShift, cordons the node, and evicts its Pods within their PodDisruptionBudgets.
 *
 * Invariants: no more nodes of a pool are unavailable than it allows, across failovers; a drain is skipped only if the
 * daemon has nothing to configure; a cordon or pause that others set stays; all state is in the cluster, so any process
 * can continue a drain; a waiting node costs no request.
 *
 * It does not decide when a node needs a drain, and configures nothing on it.
 */
export { createDrainController, type DrainControllerOptions, type DrainInformers } from "./controller.ts";
export { type DrainNode, type DrainNodeState, projectNode, projectNodeState } from "./view.ts";
