/**
 * # engine: reconciliation
 *
 * Reconciles one set of objects in one cluster. It checks ownership, plans and orders actions according to policy, applies
 * and prunes objects, and reports the changes.
 *
 * Its core is `objects.ts`: one row for each desired or live object, with everything known about it and the resulting
 * decision (`decide.ts`, pure). When a watch event shows drift, the engine reverts it like this:
 *
 * 1. `live/watches.ts` summarises the object in a record (`live/observe.ts`) and stores it in its row.
 * 2. `objects.ts` decides whether the object needs a step (an action such as an apply), and if so queues it.
 * 3. `worker.ts` runs the step (`actions/`), in phase order and with back-off, and stores the response in the row.
 *
 * An object that was removed from the set is a candidate for deletion. `prune/` evaluates all candidates together, right
 * before each delete. `parts.ts` wires the components together. All of them use `objects.ts`, which sends no requests.
 *
 * A row's baseline is the record of the response to its last apply. At a start there is none, so the object is compared
 * with its manifest, or with the saved fingerprint of the last verified pair. `filled/` keeps the fields that other
 * controllers fill, and the replicas of an autoscaled workload. Steps run in phases: CRDs and Namespaces,
 * configuration, workloads, routes, webhooks; deletes run in reverse. A write that would lose data is held
 * (`actions/held-change.ts`).
 *
 * Invariants: `decide` makes every decision about a single object, and `judgeRemovals` makes every decision to prune. A
 * plan shows exactly the steps that would be executed. All writes happen during a leadership term. Every delete needs
 * proof of ownership, a uid and a resourceVersion. After an apply, drift is detected by comparing the live object with
 * the API server's response to that apply. The steady state needs no requests.
 *
 * The engine does not read files, choose an add-on's version (it gets {@link RemovalVerdicts}), interpret
 * labels (the {@link SetIdentity} does), elect leaders, or cache whole objects.
 */

export { missingConversion } from "./actions/conversion.ts";
export {
  describeScaleDown,
  HeldChange,
  HeldScaleDown,
  heldChangeOf,
  heldRecreationOf,
  isOnlyScaleHeld,
} from "./actions/held-change.ts";
export { type PreviewPorts, previewWrite } from "./actions/preview.ts";
export { isRecreatable } from "./actions/recreate.ts";
export { isOfScale, scaleDownOf } from "./actions/scale-down.ts";
export { type Trial, tryAsNew, tryWrite } from "./actions/trial.ts";
export type { Change, Executed, Outcome } from "./change-set.ts";
export type { ChangedField } from "./changed-fields.ts";
export type { Cluster } from "./cluster.ts";
export { announces, CONSTRAINTS } from "./coming-kinds.ts";
export { readinessIn } from "./decide.ts";
export { writesResourceOf } from "./definitions.ts";
export type {
  Declared,
  DesiredInput,
  DesiredObject,
  DesiredSet,
  MentionedObject,
  Mode,
  RefusedObject,
  ResolveContext,
  SetRemark,
} from "./desired.ts";
export { type ChartRelease, placeDeclared, resolveDesired } from "./desired.ts";
export { desiredTree, initialTree } from "./desired-tree.ts";
export { type Declaration, describeDuplicates } from "./duplicates.ts";
export { Engine } from "./engine.ts";
export type { EngineListener, EngineOptions, EngineState, EngineStatus, PrunePolicy } from "./engine-types.ts";
export { failureOrigin } from "./failure-origin.ts";
export type { Failure } from "./failures.ts";
export { withoutControllerValues } from "./filled/keep.ts";
export { AUTOSCALER_KINDS } from "./filled/read-autoscalers.ts";
export { declaredCount } from "./filled/replicas.ts";
export { isMarkedToStay, type LiveRecord } from "./live/record.ts";
export { requestedAddresses, serviceAddresses, takenAddress } from "./live/service-addresses.ts";
export { describeConflict, type ManagerConflict } from "./manager-conflicts.ts";
export { meteredListener } from "./metered-listener.ts";
export type { EngineMetrics } from "./metric-values.ts";
export type { ObjectStatus } from "./object-status.ts";
export type { ObjectRow } from "./objects.ts";
export { compareSteps, type Plan } from "./plan.ts";
export { effectsOfDeletion } from "./prune/dependents.ts";
export { driverUserKinds, isDriver } from "./prune/driver-users.ts";
export type { PausedUntil, PruneLimit, Rule } from "./prune/facts.ts";
export { type Effect, type Finding, type Found, isOverridable, reasonIdOf } from "./prune/finding.ts";
export { findNeeds } from "./prune/needs.ts";
export { type OwnedClaims, ownedClaims } from "./prune/owned-claims.ts";
export { PRODUCT_KINDS } from "./prune/products.ts";
export { setObjects } from "./prune/reads.ts";
export { conversionServiceOf } from "./prune/references.ts";
export {
  type MissingState,
  type Remaining,
  type RemovedObject,
  RemovedObjects,
  type Reported,
  setIn,
} from "./prune/removed-objects.ts";
export { isMounted, isNamedByPods, mentionsIn, ROLLOUT_KINDS } from "./prune/rollouts.ts";
export type { RuleName } from "./prune/rule-names.ts";
export { secretTexts, withoutCertificates } from "./prune/secret-content.ts";
export { describeUnreadable, FIX_FIRST, untilConfirmed, untilFixed, WAS_EMPTY } from "./prune/source-findings.ts";
export type { RemovalOrder, RemovalVerdict, RemovalVerdicts } from "./prune/verdicts.ts";
export { reportedDrift } from "./reported-drift.ts";
export type { SetIdentity } from "./set.ts";
export { identityFor, isAppliedBy } from "./set.ts";
export { maskedError, maskOf } from "./set-secrets.ts";
export {
  type Decision,
  describePause,
  describeReason,
  isData,
  isHeld,
  type Kept,
  type Reason,
  type Removal,
  refOfStep,
  type Step,
  UNTIL_PACKAGE_PROCEEDS,
  UNTIL_RESUMED,
  type Waiting,
} from "./step.ts";
export { webhookObjectsOf } from "./webhook-objects.ts";
export { executeStep } from "./worker.ts";
