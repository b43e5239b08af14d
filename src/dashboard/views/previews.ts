import {
  type AddonView,
  type Confirmed,
  confirmationOf,
  DATA_WARNINGS,
  describeItem,
  explainRemovals,
  heldDigest,
  heldReport,
  type PinReport,
  shortDigestOf,
  shownIn,
} from "../../controllers/addon/index.ts";
import type { Kept, Waiting } from "../../engine/index.ts";
import { describeRef, equalJson, type ObjectRef } from "../../object/index.ts";
import type { PlannedStep } from "../api/action-types.ts";
import type { PauseTargetView } from "../api/control-types.ts";
import type { RevisionDiff } from "../api/history-types.ts";
import type { Preview } from "../api/ports.ts";
import { controlOf, isTargeted } from "./control.ts";
import { reasonViews } from "./removal-reasons.ts";
import { nameOf } from "./rows.ts";
import { shortText } from "./texts.ts";

const MAX_STEPS = 200;
const GUARDED = "The usual prune safety rules apply to these deletions.";

/** The preview of an action that is not possible, with the reason. */
export function refusal(refused: string): Preview {
  return { summary: "Nothing would be done.", steps: [], more: 0, warnings: [], refused };
}

/**
 * Previews the deletions or CRD changes that a user would allow by confirming `digest`. Unlike other previews, this preview
 * has no size limit, so it shows every deletion that the status report lists for `digest`. Pure.
 */
export function previewPrune({ engine }: Pick<AddonView, "engine">, digest: string): Preview {
  const { kept, failures, waiting } = engine.status();
  const held = heldReport(kept, failures, waiting);
  const confirmation = confirmationOf(held, digest);
  if (confirmation === undefined)
    return refusal(
      heldDigest(kept) === undefined
        ? "Nothing is held any more."
        : "The list of held objects has changed: close this dialog and review it again.",
    );
  const { change, changes = change === undefined ? [] : [change], released, more = [] } = confirmation;
  if (change !== undefined)
    return previewOf(
      changes.length > 1
        ? `${changes.length} CRDs are changed.`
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
  const [digest, covered] = [shortDigestOf(given), confirmationOf(heldReport(kept, failures, waiting), given)];
  return { digest, shown: { [digest]: (covered && shownIn(covered)) ?? [] } };
}

/** Previews a rollback: the differences between the target revision and the newest one. Pure. */
export function previewRollback(diff: RevisionDiff, addon = "The set"): Preview {
  const { to, objects, more, keptCrds, skippedHooks } = diff;
  const steps = objects.map(({ object, change, changes }): PlannedStep => {
    const reason = change === "removed" ? `not in revision ${to}` : `as in revision ${to}`;
    return { action: ACTIONS[change], object, reason, changes };
  });
  const total = objects.length + more;
  const summary = `${addon} is rolled back to revision ${to} (${counted(total, "object differs", "objects differ")}) and stays pinned until you resume.`;
  const warnings = ["Changes to its files wait until then.", ...warningsOf(steps), ...(diff.warnings ?? [])];
  if (keptCrds !== undefined) warnings.push(`These CRDs keep their newest version: ${keptCrds.join(", ")}.`);
  if (skippedHooks !== undefined) warnings.push(`These hooks do not run: ${skippedHooks.join(", ")}.`);
  const shown = previewOf(summary, steps, warnings);
  return { ...shown, more: shown.more + more };
}

/**
 * Previews unpinning a revision (`resume`). Lists the objects whose manifest in the source differs from that revision.
 * Pure.
 */
export function previewResume(hold: PinReport | undefined): Preview {
  if (hold === undefined) return refusal("No revision is pinned.");
  const { objects = [], added = 0, changed = 0, removed = 0, packages = [] } = hold.waiting ?? {};
  const steps = objects.map(({ action, object, file, line }) => {
    const place = file === undefined ? "" : `${file}${line === undefined ? "" : `:${line}`}`;
    return stepOf(ACTIONS[action], object, action === "removed" ? "not in the directory" : place);
  });
  const total = added + changed + removed;
  const summary = `${hold.addon ?? "The set"} is unpinned from revision ${hold.revision} and follows the directory again: ${counted(total, "object differs", "objects differ")}.`;
  const unknown = packages.map(unrendered);
  const warnings = [...(hold.automatic ? [UNPROTECTED] : []), ...unknown, ...warningsOf(steps)];
  return { ...previewOf(summary, steps, warnings), more: Math.max(0, total - steps.length) };
}

const UNPROTECTED =
  "If the files still have the version that failed, it is applied again, and is not rolled back a second time. A fix needs no resume.";
const ACTIONS = { added: "create", changed: "apply", removed: "delete" } as const;

/** Previews retrying an add-on's failed step. Pure. */
export function previewRetry(addon: { readonly name: string } | undefined): Preview {
  if (addon === undefined) return refusal("The set has no such add-on.");
  const summary = `The failed step of ${addon.name} runs again now. Hooks that have succeeded are not repeated, and no generated value changes.`;
  return previewOf(summary, [], []);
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

/** Previews ending a pause, including any deletions and upgrade that the pause has delayed. Pure. */
export function previewUnpause(view: Pick<AddonView, "engine" | "status">, target: PauseTargetView): Preview {
  const status = view.status();
  if (!controlOf(status).pauses.some((pause) => equalJson(pause.target, target))) return refusal("It is not paused.");
  const { kept, waiting } = view.engine.status();
  const steps = [...kept, ...waiting]
    .filter((removal) => waitsForPause(removal, target))
    .map(({ live }) => stepOf("delete", live.ref, "not in the directory"));
  const upgrades = (status.addons ?? []).flatMap(({ name, stage }) =>
    stage === "paused" && target.kind === "addon" && target.addon === name ? unrendered(name) : [],
  );
  const objects = counted(numberOf(view, target) + steps.length, "object", "objects");
  const summary = `${objects}: drift is reverted and changed manifests are applied immediately.`;
  return previewOf(summary, steps, [...upgrades, ...warningsOf(steps)]);
}

/**
 * Whether ending the pause of `target` lets Keelson delete this removed object without a confirmation. The object's former
 * file is not known here. So if `target` is a file, any paused object is assumed to come from that file.
 */
function waitsForPause({ live, addon, findings = [] }: Kept | Waiting, target: PauseTargetView): boolean {
  const isOfTarget =
    target.kind === "object" ? target.key === live.key : target.kind === "file" || target.addon === addon;
  return (
    isOfTarget && findings.some(({ rule }) => rule === "paused") && findings.every(({ effect }) => effect === "wait")
  );
}

function unrendered(name: string): string {
  return `The files of ${name} have changed and are not rendered yet, so its objects will differ from this list. Its upgrade can run hooks and replace generated values.`;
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
    .filter(({ action }, at) => at < MAX_STEPS || action === "delete")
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
