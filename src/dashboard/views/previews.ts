import {
  type AddonView,
  type Confirmed,
  confirmationOf,
  DATA_WARNINGS,
  describeItem,
  explainRemovals,
  heldReport,
  listIdOf,
  type PinReport,
  shownIn,
} from "../../addons/index.ts";
import { addonOfFile } from "../../manifest/index.ts";
import { describeRef, type ObjectRef, refKey } from "../../object/index.ts";
import type { PlanReport, StepReport } from "../../operations/index.ts";
import type { PlannedStep } from "../api/action-types.ts";
import type { PauseTargetView } from "../api/control-types.ts";
import type { RevisionDiff } from "../api/history-types.ts";
import type { Preview } from "../api/ports.ts";
import { isTargeted } from "./control.ts";
import { reasonViews } from "./removal-reasons.ts";
import { nameOf } from "./rows.ts";
import { changesOf, shortText } from "./texts.ts";

const MAX_STEPS = 200;
const GUARDED = "The usual prune safety rules apply to these deletions.";

/** The preview of an action that is not possible, with the reason. */
export function refusal(refused: string): Preview {
  return { summary: "Nothing would be done.", steps: [], more: 0, warnings: [], refused };
}

/**
 * Previews the deletions or held changes that a user would allow by confirming `digest`. Unlike other previews, this preview
 * has no size limit, so it shows every deletion that the status report lists for `digest`. Pure.
 */
export function previewPrune({ engine }: Pick<AddonView, "engine">, digest: string): Preview {
  const { kept, failures, waiting } = engine.status();
  const held = heldReport(kept, failures, waiting);
  const confirmation = confirmationOf(held, digest);
  if (confirmation === undefined)
    return refusal(
      held.digest === undefined
        ? "Nothing is held any more."
        : "The list of held objects has changed: close this dialog and review it again.",
    );
  const { change, changes = change === undefined ? [] : [change], released, more = [] } = confirmation;
  if (change !== undefined)
    return previewOf(
      changes.length > 1
        ? `${changes.length} objects are changed.`
        : `${shortText(describeRef(change.object))} is changed.`,
      changes.map(({ object, reason }) => stepOf("apply", object, reason)),
      ["These stored values are lost permanently."],
    );
  const foreign =
    digest === held.foreignDigest
      ? ["Keelson never applied these objects. They may belong to your provider's addon manager."]
      : [];
  const explanation = explainRemovals({ ...confirmation, objects: released });
  const all = explanation.reasons.flatMap(({ outcomes }) => outcomes);
  const staying = new Set(all.flatMap(({ outcome, items }) => (outcome === "stays" ? items : [])));
  const steps = released.map((each) => stepOf(staying.has(each) ? "keep" : "delete", each.object, each.reason));
  const groups = more.filter((each) => !staying.has(each));
  const unnamed = groups.reduce((sum, { count }) => sum + count, 0);
  const deleted = released.filter((each) => !staying.has(each)).length + unnamed;
  const warnings = [
    ...explanation.reasons.flatMap(({ isWarning, cause }) => (isWarning ? cause : [])),
    ...explanation.warnings,
    ...foreign,
    ...groups.map((group) => shortText(`Also deleted: ${describeItem(group)}.`)),
  ];
  const summary = `${counted(deleted, "object is", "objects are")} deleted from the cluster.`;
  return { summary, steps, more: unnamed, warnings, reasons: reasonViews(explanation) };
}

/** Builds the confirmation to store once a user has accepted the preview. `given` is the confirmed digest. Pure. */
export function confirmedNow({ engine }: Pick<AddonView, "engine">, given: string): Confirmed {
  const { kept, failures, waiting } = engine.status();
  const [digest, covered] = [listIdOf(given), confirmationOf(heldReport(kept, failures, waiting), given)];
  return { digest, shown: { [digest]: (covered && shownIn(covered)) ?? [] } };
}

/** Previews a rollback, from the plan that follows it. `diff` adds what a plan does not say. Pure. */
export function previewRollback(diff: RevisionDiff, plan: PlanReport, addon: string | undefined): Preview {
  const { to, objects, keptCrds, skippedHooks, warnings: ofDiff = [] } = diff;
  const planned = plannedFor(plan, addon);
  // Going back must not wait for a complete plan, so the revisions supply the deletions that it may lack.
  const listed = new Set(planned.steps.map(({ object }) => refKey(object)));
  const possible = objects.flatMap(({ object, change }) =>
    gapsOf(plan).length > 0 && change === "removed" && !listed.has(refKey(object))
      ? stepOf("delete", object, `not in revision ${to}; the plan is incomplete, and cannot tell when it is deleted`)
      : [],
  );
  const steps = [...planned.steps, ...possible];
  const summary = `${addon ?? "The set"} is rolled back to revision ${to} (${differing(steps)}) and stays pinned until you resume.`;
  const warnings = [
    "Changes to its files wait until you resume.",
    ...planned.warnings,
    ...warningsOf(steps),
    ...ofDiff,
  ];
  if (keptCrds !== undefined) warnings.push(`These CRDs keep their newest version: ${keptCrds.join(", ")}.`);
  if (skippedHooks !== undefined) warnings.push(`These hooks do not run: ${skippedHooks.join(", ")}.`);
  if (addon === undefined)
    warnings.push(...(plan.pins ?? []).map((pin) => `${pin.addon} stays pinned to revision ${pin.revision}.`));
  return previewOf(summary, steps, warnings);
}

/** Previews unpinning a revision (`resume`), from the plan that follows it. Pure. */
export function previewResume({ addon, revision, automatic }: PinReport, plan: PlanReport): Preview {
  const { steps, warnings } = plannedFor(plan, addon);
  const next = plan.hold ? `the set's pin to revision ${plan.hold.revision}` : "its files again";
  const summary = `${addon ?? "The set"} is unpinned from revision ${revision} and follows ${next}: ${differing(steps)}.`;
  return previewOf(summary, steps, [...(automatic ? [UNPROTECTED] : []), ...warnings, ...warningsOf(steps)]);
}

const UNPROTECTED =
  "If the files still have the version that failed, it is applied again, and is not rolled back a second time. A fix needs no resume.";

/** What keeps a plan from seeing everything, such as a source or a kind that cannot be read. */
export function gapsOf({ problems }: PlanReport): readonly string[] {
  return problems.flatMap(({ file, message }) => (file === "" ? shortText(message) : []));
}

/** Previews retrying an add-on's failed step, and what follows if it succeeds. Pure. */
export function previewRetry(addon: string, plan: PlanReport): Preview {
  const { steps, warnings } = plannedFor(plan, addon);
  const summary = `The failed step of ${addon} runs again now. Hooks that have succeeded are not repeated, and no generated value changes.`;
  return previewOf(summary, steps, [...warnings, ...warningsOf(steps)]);
}

/** Previews a pause. Pure. */
export function previewPause(view: Pick<AddonView, "engine">, target: PauseTargetView): Preview {
  const number = numberOf(view, target);
  if (number === 0) return refusal("The directory declares no such add-on, file or object.");
  const objects = counted(number, "object", "objects");
  return previewOf(
    `${objects}: nothing is written until the pause expires. Drift is reported, and changed manifests wait.`,
    [],
    [],
  );
}

/** Previews ending a pause, from the plan that follows it. Pure. */
export function previewUnpause(target: PauseTargetView, plan: PlanReport): Preview {
  const { steps, warnings } = plannedFor(plan, addonOfTarget(target, plan));
  const summary = `The pause ends: ${differing(steps)}. Drift is reverted and changed manifests are applied immediately.`;
  return previewOf(summary, steps, [...warnings, ...warningsOf(steps)]);
}

/** The add-on of a target. Undefined, which stands for all, if the plan does not tell. */
function addonOfTarget(target: PauseTargetView, { steps }: PlanReport): string | undefined {
  if (target.kind === "object") return steps.find(({ object }) => refKey(object) === target.key)?.addon;
  if (target.kind === "addon") return target.addon;
  return steps.find(({ file }) => file === target.file)?.addon;
}

/** A plan's steps and warnings for one add-on, or for all. Includes every deletion, because one add-on can delay another's. */
function plannedFor(plan: PlanReport, addon: string | undefined): Pick<Preview, "steps" | "warnings"> {
  const isMeant = (name: string | undefined): boolean => addon === undefined || name === addon;
  const steps = plan.steps.flatMap((step) => {
    const action = actionOf(step);
    if (!deletes(action) && !isMeant(step.addon)) return [];
    const changes = step.action === "apply" ? changesOf(step.diff) : [];
    return {
      ...stepOf(action, step.object, step.restarts ? `its Pods restart: ${step.reason}` : step.reason),
      changes,
    };
  });
  const warnings = [
    ...(plan.packages ?? []).flatMap((each) => (isMeant(each.name) ? packageWarnings(each) : [])),
    ...(plan.warnings ?? []).flatMap((each) => (isMeant(each.addon) ? shortText(each.message) : [])),
    ...plan.problems.flatMap(({ addon: name, file, message }) =>
      file !== "" && isMeant(name ?? addonOfFile(file)) ? shortText(`${file}: ${message}`) : [],
    ),
    ...gapsOf(plan).map((gap) => `This preview may be incomplete: ${gap}`),
  ];
  return { steps, warnings };
}

function deletes(action: PlannedStep["action"]): boolean {
  return action === "delete" || action === "recreate";
}

function differing(steps: readonly PlannedStep[]): string {
  const written = steps.filter(({ action }) => !["hold", "keep", "none"].includes(action));
  return counted(written.length, "object differs", "objects differ");
}

function actionOf({ action, uid, recreates }: StepReport): PlannedStep["action"] {
  if (recreates) return "recreate";
  if (action === "ensure") return "apply";
  // An object that exists and waits is deleted once its condition is met, without a confirmation.
  if (action === "wait") return uid === undefined ? "none" : "delete";
  return action;
}

function packageWarnings({
  name,
  hooks,
  replaced = [],
}: NonNullable<PlanReport["packages"]>[number]): readonly string[] {
  return [
    ...(hooks.length === 0 ? [] : [`These hooks of ${name} run: ${hooks.join(", ")}.`]),
    ...(replaced.length === 0 ? [] : [`These generated values of ${name} are replaced: ${replaced.join(", ")}.`]),
  ].map((text) => shortText(text));
}

function numberOf({ engine }: Pick<AddonView, "engine">, target: PauseTargetView): number {
  const { objects } = engine.desired;
  if (target.kind === "object") return objects.has(target.key) ? 1 : 0;
  let number = 0;
  for (const desired of objects.values()) if (isTargeted(desired, target)) number += 1;
  return number;
}

/**
 * Builds a preview. A long list of affected objects is truncated, but keeps every deletion. In a truncated list, deletions
 * of CRDs, Namespaces and volumes come first.
 */
function previewOf(summary: string, steps: readonly PlannedStep[], warnings: readonly string[]): Preview {
  if (steps.length <= MAX_STEPS) return { summary, steps, more: 0, warnings };
  const destroysData = ({ action, object }: PlannedStep): boolean =>
    action === "delete" && DATA_WARNINGS.has(object.kind);
  const shown = steps
    .filter(({ action }, at) => at < MAX_STEPS || deletes(action))
    .sort((a, b) => Number(destroysData(b)) - Number(destroysData(a)));
  return { summary, steps: shown, more: steps.length - shown.length, warnings };
}

function stepOf(action: PlannedStep["action"], ref: ObjectRef, reason: string): PlannedStep {
  return { action, object: nameOf(ref), reason: shortText(reason), changes: [] };
}

function warningsOf(steps: readonly PlannedStep[]): readonly string[] {
  const deleted = new Set(steps.filter(({ action }) => action === "delete").map(({ object }) => object.kind));
  if (deleted.size === 0) return [];
  return [GUARDED, ...[...DATA_WARNINGS].flatMap(([kind, warning]) => (deleted.has(kind) ? [warning] : []))];
}

function counted(number: number, one: string, many: string): string {
  return `${number} ${number === 1 ? one : many}`;
}
