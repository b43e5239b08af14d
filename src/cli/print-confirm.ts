import { describeRef } from "../object/index.ts";
import type { ConfirmReport } from "../operations/index.ts";
import type { Paint } from "./print-report.ts";
import { formatTitledTable } from "./table.ts";

/** What was confirmed. */
export function printConfirm(report: ConfirmReport, paint: Paint): string {
  if (report.change !== undefined)
    return `Confirmed; the daemon or the next apply updates ${describeRef(report.change.object)}.\n`;
  if (report.released.length === 0) return "Nothing was held.\n";
  const rows = report.released.map(({ object, reason }) => [describeRef(object), reason]);
  return formatTitledTable(
    paint.strong("Confirmed; the daemon or the next apply deletes:"),
    ["OBJECT", "REASON"],
    rows,
  );
}
