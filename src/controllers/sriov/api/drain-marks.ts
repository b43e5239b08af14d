import type { KubeObject } from "../../../object/index.ts";
import { textOf } from "./fields.ts";
import { SRIOV_GROUP } from "./resources.ts";

/** On a Node: the config daemon's drain request. On a MachineConfigPool: whether the operator has paused the pool. */
export const REQUEST_ANNOTATION: string = `${SRIOV_GROUP}/state`;
/** On a node state: a copy of the request on the Node. */
export const DESIRED_ANNOTATION: string = `${SRIOV_GROUP}/desired-state`;
/**
 * On a node state: the drain state (Idle, Draining or DrainComplete). The operator sets it in response to a drain request,
 * and the config daemon waits for that response.
 */
export const CURRENT_ANNOTATION: string = `${SRIOV_GROUP}/current-state`;
/** On a node state: `true` if another controller drains the node. */
export const EXTERNAL_DRAINER_ANNOTATION: string = `${SRIOV_GROUP}/use-external-drainer`;
/**
 * Set on a node state when the spec that caused a drain request is replaced by a spec that needs no work. The config daemon
 * does not withdraw its request in that case. A node state with both this annotation and `DrainComplete` had its drain
 * skipped. The annotation is removed when the daemon finishes the current sync.
 */
export const RESTORED_ANNOTATION = "keelson.dev/spec-restored";
/**
 * Set on a node state if an earlier spec may still require a reboot, so that the next drain is not skipped. Removed when
 * that drain ends.
 */
export const MAY_REBOOT_ANNOTATION = "keelson.dev/may-reboot";

/** The request for a drain of the Pods that use VFs. */
export const DRAIN_REQUIRED = "Drain_Required";
/** The request for a drain of all Pods. */
export const REBOOT_REQUIRED = "Reboot_Required";
/** No drain is requested or running. */
export const IDLE = "Idle";
/** The Node is being drained, and its config daemon waits. */
export const DRAINING = "Draining";
/** The config daemon may reconfigure or reboot the Node. */
export const DRAIN_COMPLETE = "DrainComplete";

/** Whether a node with this drain state counts as unavailable. */
export function isUnavailable(current: string | undefined): boolean {
  return current === DRAINING || current === DRAIN_COMPLETE;
}

/** Whether the node state was set to DrainComplete without an actual drain. */
export function isSkipped({ metadata: { annotations = {} } }: KubeObject): boolean {
  return annotations[CURRENT_ANNOTATION] === DRAIN_COMPLETE && RESTORED_ANNOTATION in annotations;
}

/** The drain state to use when counting a pool's unavailable nodes. A skipped drain disrupts no Pods, so it counts as Idle. */
export function slotAnswerOf(state: KubeObject): string | undefined {
  return isSkipped(state) ? IDLE : state.metadata.annotations?.[CURRENT_ANNOTATION];
}

/** Whether the config daemon of a node state is in the middle of a sync. */
export function isSyncing({ metadata, status }: KubeObject): boolean {
  return textOf(status, "syncStatus") === "InProgress" || (metadata.annotations?.[DESIRED_ANNOTATION] ?? IDLE) !== IDLE;
}
