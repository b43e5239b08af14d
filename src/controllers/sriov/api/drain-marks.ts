import { SRIOV_GROUP } from "./resources.ts";

/** On a Node: what its config daemon asks for. On a MachineConfigPool: whether the operator has paused it. */
export const REQUEST_ANNOTATION: string = `${SRIOV_GROUP}/state`;
/** On a node state: the same request again, for people. */
export const DESIRED_ANNOTATION: string = `${SRIOV_GROUP}/desired-state`;
/** On a node state: the operator's answer, which the config daemon waits for. */
export const CURRENT_ANNOTATION: string = `${SRIOV_GROUP}/current-state`;
/** On a node state: `true` if another controller drains the node. */
export const EXTERNAL_DRAINER_ANNOTATION: string = `${SRIOV_GROUP}/use-external-drainer`;

/** Nothing is asked for, and nothing is done. */
export const IDLE = "Idle";
/** The Node is being emptied; its daemon waits. */
export const DRAINING = "Draining";
/** The Node is empty; its daemon is at work. */
export const DRAIN_COMPLETE = "DrainComplete";

/** Whether a node with this answer counts as unavailable. */
export function isUnavailable(current: string | undefined): boolean {
  return current === DRAINING || current === DRAIN_COMPLETE;
}
