import { escapeControls } from "../log/index.ts";
import { describeRef } from "../object/index.ts";
import type { FieldChange, PlanReport, StepReport } from "../operations/index.ts";
import { printFieldChange } from "./print-field-change.ts";
import { describeAdoption, printPlan, toldSteps } from "./print-plan.ts";
import { createPaint } from "./print-report.ts";
import { formatPlace } from "./table.ts";

const PLAIN = createPaint(false);
/** What begins with it is coloured in a `diff` block. */
const MARK: Readonly<Record<string, string>> = { create: "+", ensure: "+", delete: "-" };

/**
 * A plan for a merge request: its last line as the heading, and a `diff` block, which GitHub, GitLab and others colour by
 * the first character of a line.
 */
export function printPlanMarkdown(report: PlanReport): string {
  const adoption = describeAdoption(report.steps);
  const text = [...toldSteps(report.steps).flatMap(linesOf), ...(adoption === "" ? [] : [`! ${adoption}`])].join("\n");
  const rest = printPlan({ ...report, steps: [], summary: {} }, PLAIN)
    .trimEnd()
    .split("\n")
    .slice(0, -1)
    .join("\n")
    .trim();
  const sum = printPlan(report, PLAIN).trimEnd().split("\n").at(-1) ?? "";
  const parts = [`**${sum}**`];
  if (text !== "") parts.push(fenced("diff", text));
  if (rest !== "") parts.push(fenced("", rest));
  return `${parts.join("\n\n")}\n`;
}

function linesOf(step: StepReport): readonly string[] {
  const restarts = step.restarts === true ? "; its Pods restart" : "";
  const what = `${step.action} ${describeRef(step.object)} (${formatPlace(step)}) ${step.reason}${restarts}`;
  const head = `${MARK[step.action] ?? "!"} ${escapeControls(what)}`;
  const isNew = step.action === "create" || step.action === "ensure";
  return isNew ? [head] : [head, ...step.diff.flatMap(fieldLines)];
}

/** Without the indent that a terminal gets: signs count in the first column alone. */
function fieldLines(change: FieldChange): readonly string[] {
  const lines = printFieldChange(change, PLAIN).trimEnd().split("\n");
  return lines.map((line) => line.slice(4)).map((line) => (line.startsWith("@ ") ? `@@ ${line.slice(2)} @@` : line));
}

/** A fence that is longer than any run of backticks in the text. */
function fenced(language: string, text: string): string {
  const longest = Math.max(2, ...[...text.matchAll(/`+/g)].map(([run]) => run.length));
  const fence = "`".repeat(longest + 1);
  return `${fence}${language}\n${text}\n${fence}`;
}
