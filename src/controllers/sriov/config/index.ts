/**
 * # controllers/sriov/config: the operands of the SR-IOV operator
 *
 * Operands are the objects that the operator deploys, such as DaemonSets and webhooks. They are grouped into components.
 * The SriovOperatorConfig `default` in the operator's namespace decides which components run. `reconciler.ts` reads it,
 * `components.ts` has each component's template variables, `desired.ts` renders them, `operand-set.ts` reconciles them
 * with the engine, `gate.ts` blocks disruptive changes until a user confirms them, `teardown.ts` deletes what the garbage
 * collector cannot, and `status.ts` computes the config's status.
 *
 * Invariants: only the leader writes; on the config itself, only the finalizer and status are written; a component that
 * fails to render does not block the others, and its existing objects stay; the MachineConfig is neither listed nor
 * watched, and is never deleted with the config.
 *
 * This controller does not configure nodes: other controllers handle policies, networks, node states and drains.
 */
export { rolloutOf } from "./daemon-sets.ts";
export { WEBHOOK_CONFIGURATIONS } from "./identity.ts";
export { unsupportedInputs } from "./inputs.ts";
export { findObject, type InspectOptions, isForeign, type OperandChange } from "./inspect.ts";
export { previewOperands } from "./preview.ts";
export {
  SriovOperatorConfigController,
  type SriovOptions,
  type SriovPorts,
} from "./reconciler.ts";
export { confirmOperands, type OperandPlan, readStoredPlan } from "./stored-plan.ts";
export { caBundleOf, webhooksOf } from "./webhooks.ts";
