/**
 * # controllers/sriov/drain: drains nodes for their config daemons
 *
 * A config daemon requests a drain with an annotation on its Node, and waits for DrainComplete on its node state. In
 * between, the controller takes a drain slot (a pool has `maxUnavailable` of them), pauses the node's MachineConfigPool
 * on OpenShift, cordons the node, and evicts its Pods within their PodDisruptionBudgets.
 *
 * Invariants: a pool's `maxUnavailable` is never exceeded, even across failovers; a drain is skipped only if the daemon
 * has nothing to configure; a cordon or pause that another client has set stays in place; all state is in the cluster,
 * so any process can continue a drain; no API request is made for a node that waits for a slot.
 *
 * The controller does not decide when a node needs a drain, and does not configure nodes.
 */
export { createDrainController, type DrainControllerOptions, type DrainInformers } from "./controller.ts";
export { type DrainNode, type DrainNodeState, projectNode, projectNodeState } from "./view.ts";
