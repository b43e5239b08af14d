import type { HeldReport, ProblemReport } from "../controllers/addon/index.ts";
import { escapeControls } from "../log/index.ts";
import { describeRef } from "../object/index.ts";
import type { Paint } from "./print-report.ts";
import { formatPlace, formatTitledTable } from "./table.ts";

/** How a reason tells that a broken file is behind it. */
const MEND_FIRST = "fix the file first";

/** What prune holds, and how to release it. */
export function printHeld(held: HeldReport, paint: Paint, set = ""): string {
  const rowsOf = (isLeftOver: boolean): readonly string[][] =>
    held.objects
      .filter(({ leftOver = false }) => leftOver === isLeftOver)
      .map(({ object, reason, confirmable }) => [
        describeRef(object),
        confirmable ? reason : `${reason} (cannot be confirmed)`,
      ]);
  const tables = [
    formatTitledTable(paint.warned("Held, not deleted:"), ["OBJECT", "REASON"], rowsOf(false)),
    formatTitledTable("Left over, and no trouble:", ["OBJECT", "REASON"], rowsOf(true)),
  ];
  const table = tables.filter((each) => each !== "").join("\n");
  if (held.digest === undefined) return table;
  const command = `keelson prune --confirm ${held.digest}${set === "" ? "" : ` --set ${set}`}`;
  const isBroken = held.objects.some(({ confirmable, reason }) => confirmable && reason.includes(MEND_FIRST));
  const advice = isBroken
    ? `Mend the file first: what it still declares is not deleted then. To delete them all the same: ${command}`
    : `To delete them: ${command}`;
  return `${table}  ${escapeControls(advice)}\n`;
}

/** What is wrong with the files. */
export function printProblems(problems: readonly ProblemReport[], paint: Paint): string {
  const rows = problems.map(({ message, ...place }) => [formatPlace(place), message]);
  return formatTitledTable(paint.removed("Problems:"), ["FILE", "PROBLEM"], rows);
}
