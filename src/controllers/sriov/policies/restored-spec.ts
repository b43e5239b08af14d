// Lets the drain controller skip a drain that has become unnecessary. A config daemon requests a drain for the spec that it
// has read, even if that spec is replaced a moment later. If the node already matches the new spec, the policy controller
// writes that spec together with the `spec-restored` annotation. The drain controller then sets DrainComplete without
// evicting Pods.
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

/**
 * Whether the planned spec cancels pending work: the live spec requires changes on the node, but the node already matches
 * the planned spec. The config daemon then needs no drain, even if it has requested one or is about to. Pure.
 */
export function restoresSpec(plan: NodePlan): boolean {
  const { state } = plan;
  if (state?.sync === undefined || state.sync.isDrained) return false;
  return remainingWork({ spec: state.spec, status: state.sync.status }) !== undefined && leavesNoWork(plan);
}

/** The annotations to write in the same patch as the planned spec, so that the daemon sees both changes together. Pure. */
export function restorationPatch(plan: NodePlan): JsonObject {
  if (restoresSpec(plan)) return { [RESTORED_ANNOTATION]: "true" };
  return { ...(leavesReboot(plan) && { [MAY_REBOOT_ANNOTATION]: "true" }), ...withdrawal(plan) };
}

/**
 * The annotation changes that revoke DrainComplete. DrainComplete was set for the previous spec, possibly without an actual
 * drain. If the planned spec needs a drain of its own, the config daemon must wait again.
 */
function withdrawal(plan: NodePlan): JsonObject {
  const sync = plan.state?.sync;
  if (sync?.isRestored === true) {
    return leavesNoWork(plan)
      ? {}
      : { [RESTORED_ANNOTATION]: null, ...(sync.isDrained && { [CURRENT_ANNOTATION]: IDLE }) };
  }
  // If the config daemon has finished and the node is about to be uncordoned, change the drain state from DrainComplete to
  // Draining. This makes the daemon wait for the uncordon before it applies the new spec.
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
