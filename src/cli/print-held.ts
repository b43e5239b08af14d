import type { HeldObject, HeldReport, ProblemReport } from "../controllers/addon/index.ts";
import { escapeControls } from "../log/index.ts";
import { describeRef } from "../object/index.ts";
import type { Paint } from "./print-report.ts";
import { formatPlace, formatTitledTable } from "./table.ts";

/** How the reason ends if an unreadable file holds the object. */
const UNREADABLE = "fix the file first";

/** What waits for a confirmation, each part with the command that gives it. */
export function printHeld(
  { objects, digest, foreignDigest, changes = [] }: HeldReport,
  paint: Paint,
  set = "",
): string {
  const table = (title: string, listed: readonly HeldObject[]): string =>
    formatTitledTable(
      title,
      ["OBJECT", "REASON"],
      listed.map(({ object, reason, confirmable }) => [
        describeRef(object),
        confirmable ? reason : `${reason} (cannot be confirmed)`,
      ]),
    );
  const command = (advice: string, of: string | undefined): string =>
    of === undefined
      ? ""
      : `  ${escapeControls(`${advice}: keelson prune --confirm ${of}${set === "" ? "" : ` --set ${set}`}`)}\n`;
  const joined = (parts: readonly string[]): string => parts.filter((part) => part !== "").join("\n");
  const own = objects.filter(({ foreign }) => !foreign);
  const isUnreadable = own.some(({ confirmable, reason }) => confirmable && reason.includes(UNREADABLE));
  const confirmable = own.filter((each) => each.confirmable);
  const held = confirmable.filter(({ leftOver }) => !leftOver).length;
  // One digest covers both tables, but stands below the second.
  const them = held > 0 && held < confirmable.length ? `all ${confirmable.length} objects of BOTH lists` : "them";
  const advice = isUnreadable
    ? `Fix the file first: it may still declare them. To delete ${them} anyway`
    : `To delete ${them}`;
  const tables = joined([
    table(
      paint.warned("Held, not deleted:"),
      own.filter(({ leftOver }) => !leftOver),
    ),
    table(
      "Left over (not pruned automatically):",
      own.filter(({ leftOver }) => leftOver),
    ),
  ]);
  return joined([
    tables + command(advice, digest === foreignDigest ? undefined : digest),
    table(
      "Never applied by Keelson:",
      objects.filter(({ foreign }) => foreign),
    ) + command("If your provider manages them, use --legacy-prune=ignore. To delete them", foreignDigest),
    ...changes.map(
      ({ object, reason, digest: of }) =>
        `${paint.warned(`Held change of the CRD ${escapeControls(object.name)}:`)}\n  ${escapeControls(reason)}\n${command("To apply it and lose these values", of)}`,
    ),
  ]);
}

/** What is wrong with the files. */
export function printProblems(problems: readonly ProblemReport[], paint: Paint): string {
  const rows = problems.map(({ message, ...place }) => [formatPlace(place), message]);
  return formatTitledTable(paint.removed("Problems:"), ["FILE", "PROBLEM"], rows);
}
