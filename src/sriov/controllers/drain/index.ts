/**
 * # sriov/controllers/drain: drains nodes for their config daemons
 *
 * A config daemon requests a drain with an annotation on its Node. It then waits for DrainComplete on its node state (the
 * SriovNetworkNodeState). Before setting DrainComplete, the controller:
 * 1. takes a drain slot: a pool has `maxUnavailable` slots, and each node that is being drained occupies one;
 * 2. pauses the node's MachineConfigPool, on OpenShift;
 * 3. cordons the node, and evicts its Pods within their PodDisruptionBudgets.
 *
 * Invariants:
 * - A pool's `maxUnavailable` is never exceeded, even across failovers.
 * - A drain is skipped only if the daemon has nothing to configure.
 * - A cordon or pause that another client has set stays in place.
 * - All state is in the cluster, so any process can continue a drain.
 * - No API request is made for a node that waits for a slot.
 *
 * The controller does not decide when a node needs a drain, and does not configure nodes.
 */
export { createDrainController, type DrainControllerOptions, type DrainInformers } from "./controller.ts";
export { type DrainNode, type DrainNodeState, projectNode, projectNodeState } from "./view.ts";
