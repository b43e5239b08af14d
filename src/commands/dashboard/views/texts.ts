import { changedLines } from "../../operations/index.ts";
import type { FieldChangeView } from "../api/object-types.ts";

const MASK = "***";
const MAX_MESSAGE = 500;
const MAX_FIELDS = 40;
const MAX_VALUE = 400;

/** Truncates a message. This is needed because an API server error can contain a whole object. */
export function shortText(text: string, limit: number = MAX_MESSAGE): string {
  return text.length > limit ? `${text.slice(0, limit)}… (${text.length} characters)` : text;
}

/** Formats a field value as text, truncated to `limit` characters. */
export function valueText(value: unknown, limit: number = MAX_VALUE): string {
  return shortText(typeof value === "string" ? value : (JSON.stringify(value, bigintAsText) ?? ""), limit);
}

function bigintAsText(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? String(value) : value;
}

/** Converts one field change for the UI. An undefined value means that the field is absent. */
export function changeOf(change: {
  readonly path: string;
  readonly before: unknown;
  readonly after: unknown;
  readonly manager?: string | undefined;
}): FieldChangeView {
  const { path, before, after, manager } = change;
  const [old, now] = [before, after].map((value) => (value === undefined ? undefined : valueText(value, Infinity)));
  const isShort = [old, now].every((text = "") => text.length <= MAX_VALUE && !text.includes("\n"));
  return {
    path: shortText(path),
    ...(isShort
      ? { ...(old !== undefined && { before: old }), ...(now !== undefined && { after: now }) }
      : { lines: linesOf(old, now) }),
    ...(manager === undefined ? {} : { manager: shortText(manager, 128) }),
  };
}

function linesOf(before: string | undefined, after: string | undefined): NonNullable<FieldChangeView["lines"]> {
  // Against a masked text, every line would look changed.
  if (before === MASK && after !== undefined)
    return [
      ["-", MASK],
      ["@", `The earlier text is not shown, so neither is what differs. The text now has ${after.length} characters.`],
    ];
  const { lines, more } = changedLines(before, after);
  return more === 0 ? lines : [...lines, ["@", `… ${more} more lines`]];
}

/** Converts the first changes of one object for the UI, and counts the others. */
export function changesOf(
  diff: readonly { readonly path: string; readonly before?: unknown; readonly after?: unknown }[],
): { readonly changes: readonly FieldChangeView[]; readonly moreFields?: number } {
  const changes = diff.slice(0, MAX_FIELDS).map(({ path, before, after }) => changeOf({ path, before, after }));
  return { changes, ...(diff.length > MAX_FIELDS && { moreFields: diff.length - MAX_FIELDS }) };
}
