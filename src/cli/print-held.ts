import type { HeldGroup, HeldObject, HeldReport, ProblemReport } from "../controllers/addon/index.ts";
import { escapeControls } from "../log/index.ts";
import { describeRef, groupKindKey, holdsData } from "../object/index.ts";
import type { Confirmation } from "../operations/index.ts";
import type { Paint } from "./print-report.ts";
import { countOf, formatPlace, formatTitledTable } from "./table.ts";

/** By a part of the reason: what to do before confirming, because the objects may not have been removed at all. */
const DOUBTS: readonly (readonly [string, string])[] = [
  ["fix the file first", "Fix the file first: it may still declare them."],
  ["was missing or empty", "Check first that this is the right directory."],
];
/** In a longer list, CRDs, Namespaces and volumes could be overlooked: they get the first table. */
const SHORT_LIST = 20;

type Item = HeldObject | HeldGroup;

/** What waits for a confirmation, each part with the command that gives it. */
export function printHeld(held: HeldReport, paint: Paint, set = ""): string {
  const { objects, more = [], digest, foreignDigest, leftOut = 0, addons = [], changes = [] } = held;
  const command = (advice: string, words: string): string =>
    `  ${escapeControls(`${advice}: keelson prune ${words}${set === "" ? "" : ` --set ${set}`}`)}\n`;
  const confirm = (advice: string, of: string | undefined): string =>
    of === undefined ? "" : command(advice, `--confirm ${of}`);
  const own = [...objects, ...more].filter(({ foreign }) => !foreign);
  const isSpared = addons.some((each) => each.digest === digest && each.data !== true) && own.some(isData);
  const isFirst = (item: Item): boolean => isData(item) && (isSpared || own.length > SHORT_LIST);
  const rest = own.filter((item) => !isFirst(item));
  const lists = [
    own.filter(isFirst),
    rest.filter(({ leftOver }) => !leftOver),
    rest.filter(({ leftOver }) => leftOver),
  ];
  const titles = [
    paint.warned(`CRDs, Namespaces and volumes${isSpared ? " (confirmed separately, after the other objects)" : ""}:`),
    paint.warned("Held, not deleted:"),
    "Left over (not pruned automatically):",
  ];
  const ownCommands =
    confirm(adviceOn(lists.slice(isSpared ? 1 : 0), isSpared), digest === foreignDigest ? undefined : digest) +
    (addons.some((each) => each.digest !== digest) ? command("For one add-on", "ADDON") : "");
  return joined([
    joined(lists.map((list, at) => table(titles[at] ?? "", list))) + ownCommands,
    table(
      "Never applied by Keelson:",
      [...objects, ...more].filter(({ foreign }) => foreign),
    ) + confirm("If your provider manages them, use --legacy-prune=ignore. To delete them", foreignDigest),
    leftOut === 0 ? "" : `No digest covers the other ${countOf(leftOut, "object")}: they are listed after these.\n`,
    ...changes.map(
      ({ object, reason, digest: of }) =>
        `${paint.warned(`Held change of ${escapeControls(describeRef(object))}:`)}\n  ${escapeControls(reason)}\n${confirm("To apply it and lose these values", of)}`,
    ),
  ]);
}

const isConfirmable = (item: Item): boolean => !("object" in item) || item.confirmable;
const isData = (item: Item): boolean => "object" in item && item.confirmable && holdsData(item.object);
const sizeOf = (items: readonly Item[]): number =>
  items.reduce((sum, item) => sum + ("count" in item ? item.count : 1), 0);
const joined = (parts: readonly string[]): string => parts.filter((part) => part !== "").join("\n");

/** One digest covers all tables, but is printed below the last. */
function adviceOn(tables: readonly (readonly Item[])[], isSpared: boolean): string {
  const lists = tables.map((list) => list.filter(isConfirmable)).filter(({ length }) => length > 0);
  const items = lists.flat();
  const all = `all ${sizeOf(items)} objects of ${lists.length === 2 ? "BOTH" : "ALL THREE"} lists`;
  const them = isSpared ? `only the other ${countOf(sizeOf(items), "object")}` : lists.length > 1 ? all : "them";
  const doubt = DOUBTS.find(([part]) => items.some(({ reason }) => reason.includes(part)));
  return doubt === undefined ? `To delete ${them}` : `${doubt[1]} To delete ${them} anyway`;
}

function table(title: string, items: readonly Item[]): string {
  const rows = items.map((item) =>
    "object" in item
      ? [describeRef(item.object), item.confirmable ? item.reason : `${item.reason} (cannot be confirmed)`]
      : groupRow(item),
  );
  return formatTitledTable(title, ["OBJECT", "REASON"], rows);
}

/** The cells for objects that are counted instead of named. */
export function groupRow(group: HeldGroup): readonly string[] {
  return [
    `${group.count} more ${groupKindKey(group)}${group.addon === undefined ? "" : ` of ${group.addon}`}`,
    group.reason,
  ];
}

/** `696 objects (including 202 CustomResourceDefinition, 3 Namespace)`. */
export function describeDeletions({ released, more = [] }: Pick<Confirmation, "released" | "more">): string {
  const kinds = released.filter(isData).map(({ object }) => object.kind);
  const counts = [...new Set(kinds)].map((kind) => `${kinds.filter((each) => each === kind).length} ${kind}`);
  return (
    countOf(sizeOf([...released, ...more]), "object") + (kinds.length === 0 ? "" : ` (including ${counts.join(", ")})`)
  );
}

/** What is wrong with the files. */
export function printProblems(problems: readonly ProblemReport[], paint: Paint): string {
  const rows = problems.map(({ message, ...place }) => [formatPlace(place), message]);
  return formatTitledTable(paint.removed("Problems:"), ["FILE", "PROBLEM"], rows);
}
