// The lines in which two versions of a text differ, as the terminal and the dashboard show them. Pure.
import { type StructuredPatchHunk, structuredPatch } from "diff";

/** One line of a unified diff. `@` says where the next lines are. */
export type DiffLine = readonly [sign: "-" | "+" | " " | "@", text: string];

/** A value in a ConfigMap can be as large as a megabyte. */
const MAX_LINE = 300;
const MAX_LINES = 60;
const MAX_EDITS = 500;
const CONTEXT = { lines: 2, characters: 40 } as const;

/** The first lines of a diff, each of a limited length, and the number of the others. Undefined is an absent value. */
export function changedLines(
  before: string | undefined,
  after: string | undefined,
): { readonly lines: readonly DiffLine[]; readonly more: number } {
  const isCompared = before !== undefined && after !== undefined && (before + after).includes("\n");
  const all = isCompared ? lineDiff(before, after) : [...linesOf("-", before), ...linesOf("+", after)];
  const lines = all
    .slice(0, MAX_LINES)
    .map(([sign, text], at): DiffLine => [sign, cutLine(text, counterpartIn(all, at))]);
  return { lines, more: all.length - lines.length };
}

/** The time for a diff grows with the square of the changes, so only the start of a long list of them is computed. */
function lineDiff(before: string, after: string): readonly DiffLine[] {
  const context = CONTEXT.lines;
  const whole = structuredPatch("", "", before, after, "", "", { context, maxEditLength: MAX_EDITS });
  if (whole !== undefined) return linesOfHunks(whole.hunks, 0, before.endsWith("\n") !== after.endsWith("\n"));
  const old = before.split("\n");
  const now = after.split("\n");
  const firstChange = old.findIndex((line, at) => line !== now[at]);
  const start = Math.max(0, (firstChange < 0 ? old.length : firstChange) - context);
  const head = (lines: readonly string[]): string => `${lines.slice(start, start + MAX_EDITS).join("\n")}\n`;
  const { hunks } = structuredPatch("", "", head(old), head(now), "", "", { context });
  // The last hunk may only show where the texts were cut.
  const first = linesOfHunks(hunks.length > 1 ? hunks.slice(0, -1) : hunks, start).slice(0, MAX_LINES - 1);
  return [...first, ["@", `… more than ${MAX_EDITS} lines change in all`]];
}

function linesOfHunks(
  hunks: readonly StructuredPatchHunk[],
  offset: number,
  changesLastNewline = false,
): readonly DiffLine[] {
  return hunks.flatMap(({ lines, oldStart, newStart }): DiffLine[] => [
    ["@", `line ${offset + oldStart}, then ${offset + newStart}`],
    ...lines.flatMap((line): DiffLine[] => {
      const sign = line.charAt(0);
      // "\ No newline at end of file" is noise, unless it is what has changed.
      if (sign === "\\" && changesLastNewline) return [["@", "no line break at the end"]];
      return sign === "-" || sign === "+" || sign === " " ? [[sign, line.slice(1)]] : [];
    }),
  ]);
}

function linesOf(sign: "-" | "+", text: string | undefined): readonly DiffLine[] {
  return text?.split("\n").map((line) => [sign, line]) ?? [];
}

/** The line that replaces a removed one, or that an added one replaces: the one at the same place among its neighbours. */
function counterpartIn(lines: readonly DiffLine[], at: number): string | undefined {
  const sign = lines[at]?.[0];
  if (sign !== "-" && sign !== "+") return undefined;
  const start = lines.slice(0, at).findLastIndex(([each]) => each !== "-" && each !== "+") + 1;
  const removed = lines.slice(start).findIndex(([each]) => each !== "-");
  const other = lines[sign === "-" ? at + removed : at - removed];
  const isPaired = sign === "-" ? other?.[0] === "+" : other?.[0] === "-";
  return isPaired ? other?.[1] : undefined;
}

/** Keeps the place at which a long line first differs from its counterpart. */
function cutLine(line: string, other = ""): string {
  if (line.length <= MAX_LINE) return line;
  let same = 0;
  while (same < line.length && line[same] === other[same]) same += 1;
  const start = same < MAX_LINE - CONTEXT.characters ? 0 : same - CONTEXT.characters;
  return `${start > 0 ? "…" : ""}${line.slice(start, start + MAX_LINE)}… (${line.length} characters)`;
}
