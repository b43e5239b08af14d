import { OBJECT_STATES, type ObjectState } from "../../../src/base/appearance/index.ts";
import type { ObjectRowView } from "../../../src/commands/dashboard/api/object-types.ts";

/** The filters of the objects page. An empty string matches everything. */
export interface Filter {
  /** Words that must all occur in kind, namespace, name, file or message. */
  readonly text: string;
  /** A kind with its group, such as `Deployment.apps`. */
  readonly kind: string;
  readonly namespace: string;
  /** An object state, `trouble` for any state in {@link PROBLEM_STATES}, or `not-ready` for unready objects. */
  readonly state: string;
  /** An add-on, a file, or a folder (`dns/`). */
  readonly file: string;
}

const RANK: ReadonlyMap<ObjectState, number> = new Map(OBJECT_STATES.map((state, rank) => [state, rank]));
const PROBLEM_STATES: ReadonlySet<ObjectState> = new Set(["failed", "fighting", "blocked", "held"]);

/** The urgency of a state; 0 is the most urgent. */
export function rankOf(state: ObjectState): number {
  return RANK.get(state) ?? 0;
}

/** An object's value for the kind filter, such as `Deployment.apps`. */
export function kindKey({ kind, group }: Pick<ObjectRowView, "kind" | "group">): string {
  return group === "" ? kind : `${kind}.${group}`;
}

/** The matching rows, sorted by urgency and then by namespace, kind and name. */
export function filterRows(rows: Iterable<ObjectRowView>, filter: Filter): readonly ObjectRowView[] {
  const words = filter.text
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== "");
  const found: ObjectRowView[] = [];
  for (const row of rows) if (passes(row, filter, words)) found.push(row);
  return found.sort(compareRows);
}

/** The first row whose name is the text, or else the first row. */
export function bestMatch(rows: readonly ObjectRowView[], text: string): ObjectRowView | undefined {
  const wanted = text.trim().toLowerCase();
  return rows.find(({ name }) => name.toLowerCase() === wanted) ?? rows[0];
}

function passes(row: ObjectRowView, filter: Filter, words: readonly string[]): boolean {
  if (filter.kind !== "" && kindKey(row) !== filter.kind) return false;
  if (filter.namespace !== "" && row.namespace !== filter.namespace) return false;
  if (filter.file !== "" && row.addon !== filter.file && !isIn(row.file, filter.file)) return false;
  if (!isInState(row, filter.state)) return false;
  if (words.length === 0) return true;
  const text =
    `${kindKey(row)}/${row.name} ${row.kind}/${row.name} ${row.namespace}/${row.name} ${row.file ?? ""} ${row.message ?? ""}`.toLowerCase();
  return words.every((word) => text.includes(word));
}

function isIn(file: string | undefined, path: string): boolean {
  return path.endsWith("/") ? file?.startsWith(path) === true : file === path;
}

function isInState(row: ObjectRowView, state: string): boolean {
  if (state === "") return true;
  if (state === "trouble") return PROBLEM_STATES.has(row.state);
  if (state === "not-ready") return isUnready(row);
  return row.state === state;
}

function isUnready({ readiness }: ObjectRowView): boolean {
  return readiness !== "Current" && readiness !== "Unknown";
}

function compareRows(a: ObjectRowView, b: ObjectRowView): number {
  return (
    rankOf(a.state) - rankOf(b.state) ||
    Number(isUnready(b)) - Number(isUnready(a)) ||
    compareText(a.namespace, b.namespace) ||
    compareText(a.kind, b.kind) ||
    compareText(a.name, b.name)
  );
}

function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** The options of a filter: each distinct value that `choice` returns, with its number of rows, sorted. The `chosen` value is always one. */
export function choicesOf(
  rows: Iterable<ObjectRowView>,
  choice: (row: ObjectRowView) => string,
  chosen: string = "",
): readonly (readonly [string, number])[] {
  const counts = new Map<string, number>(chosen === "" ? [] : [[chosen, 0]]);
  for (const row of rows) {
    const value = choice(row);
    if (value !== "") counts.set(value, (counts.get(value) ?? 0) + 1);
  }
  return [...counts].sort(([a], [b]) => compareText(a, b));
}
