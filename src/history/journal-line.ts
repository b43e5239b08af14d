import { createHash } from "node:crypto";
import type { Artifact } from "../manifest/index.ts";
import { isJsonObject, type ObjectRef } from "../object/index.ts";

/** One field that a write changed. Values of Secrets are masked before they get here. */
export interface JournalField {
  /** Formatted for users: `spec.template.spec.containers[name=dns].image`. */
  readonly path: string;
  /** Absent if the field was added. */
  readonly before?: unknown;
  /** Absent if the field was removed. */
  readonly after?: unknown;
  /** The field manager that wrote `before`, if managedFields name one. */
  readonly by?: {
    readonly manager: string;
    readonly operation: string;
    readonly subresource?: string;
    /** RFC 3339. */
    readonly time?: string;
  };
}

/** One journal entry: a successful or rejected write, or a user's decision. */
export interface JournalEntry {
  /** Wall clock, milliseconds. */
  readonly at: number;
  /** The set's name; "" for the default set. */
  readonly set: string;
  /** The instance that made the write. */
  readonly instance: string;
  /** The newest revision at the time of the write; absent if no revision existed yet. */
  readonly revision?: number;
  /** The OCI artifact that was active. */
  readonly artifact?: Artifact;
  /** `create`, `apply`, `ensure`, `relabel`, `delete`, `release`, `hold`; `rollback`, `resume`, `pause`, `unpause`, `confirm`; `gap`. */
  readonly action: string;
  readonly object?: ObjectRef;
  readonly uid?: string;
  /** Absent for writes without a field diff, such as a create or a delete. */
  readonly fields?: readonly JournalField[];
  readonly cause: string;
  /** `created`, `configured`, `unchanged`, `deleted`, `released`, `skipped`, `failed`, `held`, `accepted`, `refused`, `lost`. */
  readonly result: string;
  readonly error?: { readonly code: string; readonly message: string };
  readonly ms?: number;
  /** For the action `gap`: the number of journal lines that were lost. */
  readonly lost?: number;
}

/** A line of the journal. */
export interface JournalLine extends Omit<JournalEntry, "at"> {
  /** Consecutive, starting at 1. */
  readonly seq: number;
  /** RFC 3339 with milliseconds. */
  readonly time: string;
  /** The `hash` of the previous line; 64 zeros for the first line. */
  readonly prev: string;
  /** SHA-256 of the line's text up to this field. */
  readonly hash: string;
}

/** The sequence number and hash of a chain's last line. */
export interface JournalTail {
  readonly sequence: number;
  readonly hash: string;
}

/** The tail of an empty journal. */
export const GENESIS: JournalTail = { sequence: 0, hash: "0".repeat(64) };

/**
 * Maximum length of a field value. Longer values are truncated, so that one line cannot fill the journal, which is not
 * meant as a backup.
 */
const LONGEST_VALUE = 4_096;
const MOST_FIELDS = 200;

/** Serialises an entry without its sequence number and hashes. */
export function writeEntry(entry: JournalEntry): string {
  const { at, fields, ...rest } = entry;
  const shown = fields?.slice(0, MOST_FIELDS).map(cutField);
  const more = fields === undefined || fields.length <= MOST_FIELDS ? {} : { moreFields: fields.length - MOST_FIELDS };
  const line = {
    time: new Date(at).toISOString(),
    ...rest,
    ...(shown === undefined ? {} : { fields: shown }),
    ...more,
  };
  return JSON.stringify(line, bigintAsNumberText).slice(1, -1);
}

/**
 * Adds the sequence number and hashes that link a serialised entry to `tail`. Returns the line, with its newline, and the
 * new tail.
 */
export function chainEntry(text: string, tail: JournalTail): { readonly line: string; readonly tail: JournalTail } {
  const sequence = tail.sequence + 1;
  const body = `{"seq":${sequence},${text},"prev":"${tail.hash}"`;
  const hash = hashOf(body);
  return { line: `${body}${HASH_FIELD}${hash}"}\n`, tail: { sequence, hash } };
}

const HASH_FIELD = ',"hash":"';

/** A line's chain position, and whether its hash matches its text. Undefined if it is not a journal line. */
export function checkLine(
  text: string,
): { readonly tail: JournalTail; readonly prev: string; readonly isWhole: boolean } | undefined {
  const at = text.lastIndexOf(HASH_FIELD);
  const hash = text.slice(at + HASH_FIELD.length, -2);
  const line = parseLine(text);
  if (at < 0 || line === undefined) return undefined;
  const isWhole = hashOf(text.slice(0, at)) === hash && text.endsWith('"}');
  return { tail: { sequence: line.seq, hash }, prev: line.prev, isWhole };
}

/** Parses a journal line. Undefined if the text is not a journal line. */
export function parseLine(text: string): JournalLine | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return isLine(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Extracts a line's time without parsing it, since lines start with their number and time. "" if there is none. */
export function timeOfLine(text: string): string {
  const at = text.indexOf('"time":"');
  return at < 0 || at > 40 ? "" : text.slice(at + 8, at + 32);
}

function isLine(value: unknown): value is JournalLine {
  if (!isJsonObject(value)) return false;
  const { seq, time, action, prev, hash } = value;
  return (
    typeof seq === "number" &&
    [time, action, prev, hash].every((text) => typeof text === "string") &&
    (value.object === undefined || isJsonObject(value.object))
  );
}

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

function cutField(field: JournalField): JournalField {
  const cut = { ...field };
  if (field.before !== undefined) Object.assign(cut, { before: cutValue(field.before) });
  if (field.after !== undefined) Object.assign(cut, { after: cutValue(field.after) });
  return cut;
}

function cutValue(value: unknown): unknown {
  const text = typeof value === "string" ? value : (JSON.stringify(value, bigintAsNumberText) ?? "");
  return text.length <= LONGEST_VALUE ? value : `${text.slice(0, LONGEST_VALUE)}… (${text.length} characters)`;
}

function bigintAsNumberText(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? value.toString() : value;
}
