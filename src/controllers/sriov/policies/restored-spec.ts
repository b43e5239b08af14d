// A config daemon requests a drain for the spec that it read, even if that spec is replaced a moment later. The write that
// replaces the spec also adds an annotation, so that the drain controller can set DrainComplete without evicting Pods.
import type { JsonObject } from "../../../object/index.ts";
import {
  CURRENT_ANNOTATION,
  DRAINING,
  IDLE,
  MAY_REBOOT_ANNOTATION,
  mayLeaveReboot,
  RESTORED_ANNOTATION,
  remainingWork,
} from "../api/index.ts";
import type { NodePlan } from "./plan.ts";

/** Whether writing the planned spec removes the reason for a drain that the daemon has requested, or is about to. Pure. */
export function restoresSpec(plan: NodePlan): boolean {
  const { state } = plan;
  if (state?.sync === undefined || state.sync.isDrained) return false;
  return remainingWork({ spec: state.spec, status: state.sync.status }) !== undefined && leavesNoWork(plan);
}

/** The annotations to patch together with the planned spec, so that the daemon never sees one without the other. Pure. */
export function restorationPatch(plan: NodePlan): JsonObject {
  if (restoresSpec(plan)) return { [RESTORED_ANNOTATION]: "true" };
  return { ...(leavesReboot(plan) && { [MAY_REBOOT_ANNOTATION]: "true" }), ...withdrawal(plan) };
}

/** The annotation changes that withdraw a DrainComplete that is not valid for the planned spec. */
function withdrawal(plan: NodePlan): JsonObject {
  const sync = plan.state?.sync;
  if (sync?.isRestored === true) {
    return leavesNoWork(plan)
      ? {}
      : { [RESTORED_ANNOTATION]: null, ...(sync.isDrained && { [CURRENT_ANNOTATION]: IDLE }) };
  }
  // The daemon has finished and the node is about to be uncordoned. Set Draining, so that the daemon waits for the
  // uncordon.
  return sync?.isDrained === true && !sync.isRequesting ? { [CURRENT_ANNOTATION]: DRAINING } : {};
}

function leavesNoWork(plan: NodePlan): boolean {
  const { state, spec } = plan;
  if (state?.sync === undefined || state.sync.mayReboot || leavesReboot(plan)) return false;
  return remainingWork({ spec, status: state.sync.status }) === undefined;
}

function leavesReboot({ state, spec }: NodePlan): boolean {
  return state !== undefined && mayLeaveReboot({ spec: state.spec, hasVfio: state.hasVfio === true }, spec);
}
