import { escapeControls } from "../log/index.ts";
import { describeRef } from "../object/index.ts";
import type { PlanReport, StepAction, StepReport } from "../operations/index.ts";
import { printFieldChange } from "./print-field-change.ts";
import { printHeld, printProblems } from "./print-held.ts";
import { printPausedObjects, printPins } from "./print-hold.ts";
import { printOmitted } from "./print-omitted.ts";
import { printPackagePlans } from "./print-packages.ts";
import type { Paint } from "./print-report.ts";
import { countOf, formatPlace, formatSummary } from "./table.ts";

const SIGN: Readonly<Record<StepAction, string>> = {
  create: "+",
  ensure: "+",
  apply: "~",
  delete: "-",
  release: "~",
  hold: "!",
  keep: "=",
  wait: ".",
};

const ORDER: readonly string[] = [
  "create",
  "ensure",
  "apply",
  "delete",
  "release",
  "hold",
  "keep",
  "wait",
  "unchanged",
];

/** What a reader wants of a plan. */
export interface PlanView {
  /** New objects with all their fields, instead of a line each. */
  readonly isWhole: boolean;
}

/**
 * A plan as text: what is created in a line each, what changes with its fields, what merely becomes this set's as one
 * number; then what is held, then the sum.
 */
export function printPlan(report: PlanReport, paint: Paint, view: PlanView = { isWhole: false }): string {
  const adoption = describeAdoption(report.steps);
  const tails = [
    printPausedObjects(report, paint),
    printHeld(report.held, paint, report.set),
    printOmitted(report.omitted, paint),
    printProblems(report.problems, paint),
  ];
  const hold = printPins(report, paint) + printWaits(report);
  const lines = toldSteps(report.steps).map((step) => printStep(step, paint, view));
  if (adoption !== "") lines.push(`${SIGN.apply} ${adoption}\n`);
  return [hold, printPackagePlans(report.packages), lines.join(""), ...tails, sumOf(report, paint)]
    .filter((part) => part !== "")
    .join("\n");
}

/** Steps that are told one by one: what is held or kept has a table of its own, and what is merely adopted a number. */
export function toldSteps(steps: readonly StepReport[]): readonly StepReport[] {
  return steps.filter(({ action, adopts }) => action !== "hold" && action !== "keep" && adopts !== true);
}

/** `118 objects are adopted: no field changes`; "" where there are none. */
export function describeAdoption(steps: readonly StepReport[]): string {
  const count = steps.filter(({ adopts }) => adopts === true).length;
  return count === 0 ? "" : `${countOf(count, "object")} ${count === 1 ? "is" : "are"} adopted: no field changes`;
}

function printStep(step: StepReport, paint: Paint, view: PlanView): string {
  const place = step.file === undefined ? "" : paint.faint(` (${escapeControls(formatPlace(step))})`);
  const head = `${SIGN[step.action]} ${step.action} ${escapeControls(describeRef(step.object))}`;
  const restarts = step.restarts === true ? `; ${paint.warned("its Pods restart")}` : "";
  const lines = [`${painted(step.action, paint)(head)}${place} ${escapeControls(step.reason)}${restarts}\n`];
  if (step.takes !== undefined && step.takes.length > 0) {
    const taken = step.takes.map(({ kind, count }) => `${count} ${kind}`).join(", ");
    lines.push(`    ${paint.warned("also deletes:")} ${escapeControls(taken)}\n`);
  }
  const isNew = step.action === "create" || step.action === "ensure";
  if (!isNew || view.isWhole) for (const change of step.diff) lines.push(printFieldChange(change, paint));
  return lines.join("");
}

function sumOf({ steps, summary }: PlanReport, paint: Paint): string {
  const restarts = steps.filter((step) => step.restarts === true).length;
  const changes = steps.some(({ action }) => action === "apply");
  const restarted = `; ${countOf(restarts, "workload")} restart${restarts === 1 ? "s" : ""}`;
  const tail = restarts > 0 ? restarted : changes ? "; nothing restarts" : "";
  return `${paint.strong("Plan:")} ${formatSummary(summary, ORDER)}${tail}\n`;
}

function painted(action: StepAction, paint: Paint): (text: string) => string {
  switch (action) {
    case "create":
    case "ensure":
      return paint.added;
    case "delete":
      return paint.removed;
    case "apply":
    case "release":
      return paint.changed;
    default:
      return paint.faint;
  }
}

function printWaits({ steps }: PlanReport): string {
  const lines = steps.flatMap(({ addon, after }) =>
    after === undefined ? [] : `Changes of ${addon} wait for ${after.join(", ")} to be in sync and ready.`,
  );
  return [...new Set(lines)].map((line) => `${escapeControls(line)}\n`).join("");
}
