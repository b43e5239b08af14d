import { describeRef } from "../object/index.ts";
import type { LintReport } from "../operations/index.ts";
import { printProblems } from "./print-held.ts";
import { printOmitted } from "./print-omitted.ts";
import { printCharts } from "./print-packages.ts";
import type { Paint } from "./print-report.ts";
import { countOf, formatPlace, formatTitledTable } from "./table.ts";

/** What the files hold, and what is wrong with them. */
export function printLint(report: LintReport, paint: Paint): string {
  const rows = report.objects
    .filter(({ mode }) => mode !== "omitted")
    .map(({ mode, object, ...place }) => [formatPlace(place), mode, describeRef(object)]);
  const objects = formatTitledTable(paint.strong("Objects:"), ["FILE", "MODE", "OBJECT"], rows);
  const leftOut = (report.ignored ?? []).map(({ file, reason }) => [file, reason]);
  const ignored = formatTitledTable(paint.strong("Ignored files:"), ["FILE", "REASON"], leftOut);
  const omitted = report.objects.filter(({ mode }) => mode === "omitted");
  const sum = `${countOf(report.objects.length, "object")}, ${omitted.length} of them skipped; ${countOf(report.problems.length, "problem")}\n`;
  return [
    objects,
    printCharts(report.charts ?? [], paint),
    ignored,
    printOmitted(omitted, paint),
    printProblems(report.problems, paint),
    sum,
  ]
    .filter((part) => part !== "")
    .join("\n");
}
