import { failureText } from "../../../addons/index.ts";
import type { Change } from "../../../engine/index.ts";
import type { FieldChangeView, TimelineEntry } from "../api/object-types.ts";
import { nameOf } from "./rows.ts";
import { changeOf, shortText } from "./texts.ts";

/** The timeline is limited by both entries and bytes. */
const MAX_ENTRIES = 2_000;
const MAX_BYTES = 2 << 20;
const MAX_FIELDS = 12;
/** The estimated size of an entry without its strings. */
const ENTRY_BYTES = 300;

/** A timeline entry that has no id yet. */
export type NewEntry = Omit<TimelineEntry, "id" | "repeated">;

/**
 * Recent events, in memory. The oldest are dropped at the entry or byte limit. Repeats of the same drift or failure are
 * merged into one entry with a count, so that one constantly edited object cannot crowd out the others.
 */
export class Timeline {
  /** Oldest first. */
  readonly #entries: Set<TimelineEntry> = new Set();
  /**
   * The newest entry of each object, by object key. Without this index, adding an entry would search the whole timeline,
   * and the first sync adds thousands of entries.
   */
  readonly #newest: Map<string | undefined, TimelineEntry> = new Map();
  #bytes = 0;
  #last = 0;

  /** Adds an entry and assigns its id. */
  add(entry: NewEntry): TimelineEntry {
    const numbered = this.#repetitionOf(entry) ?? { ...entry, id: this.#nextId() };
    this.#entries.add(numbered);
    this.#newest.set(numbered.key, numbered);
    this.#bytes += sizeOf(numbered);
    for (const oldest of this.#entries) {
      if (this.#entries.size <= MAX_ENTRIES && this.#bytes <= MAX_BYTES) break;
      this.#drop(oldest);
    }
    return numbered;
  }

  /** If `entry` repeats the object's previous entry, removes the previous entry and returns the two merged into one. */
  #repetitionOf(entry: NewEntry): TimelineEntry | undefined {
    const before = this.#newest.get(entry.key);
    if (before === undefined || !isRepeated(before, entry)) return undefined;
    this.#drop(before);
    const { times, since } = before.repeated ?? { times: 1, since: before.at };
    return { id: before.id, ...entry, repeated: { times: times + 1, since } };
  }

  #drop(entry: TimelineEntry): void {
    this.#entries.delete(entry);
    this.#bytes -= sizeOf(entry);
    if (this.#newest.get(entry.key) === entry) this.#newest.delete(entry.key);
  }

  #nextId(): number {
    this.#last += 1;
    return this.#last;
  }

  /** The newest entries, newest first. With a key, only those of that object. */
  newest(limit: number, key?: string): readonly TimelineEntry[] {
    const found = [...this.#entries].filter((entry) => key === undefined || entry.key === key);
    return found.reverse().slice(0, limit);
  }
}

/**
 * Whether `entry` repeats `before` for the same object: drift of the same fields by the same field managers, or the same
 * failure.
 */
function isRepeated(before: TimelineEntry, entry: NewEntry): boolean {
  if (entry.key === undefined || before.kind !== entry.kind || before.outcome !== entry.outcome) return false;
  if (entry.kind === "failed") return before.reason === entry.reason;
  return entry.kind === "drift" && whatDrifted(before) === whatDrifted(entry);
}

function whatDrifted({ authors, changes }: NewEntry): string {
  return JSON.stringify([authors, changes.map(({ path }) => path)]);
}

function sizeOf({ reason, changes }: TimelineEntry): number {
  let bytes = ENTRY_BYTES + reason.length;
  for (const change of changes) bytes += 100 + JSON.stringify(change).length;
  return bytes;
}

/** Builds the timeline entry for a write to an object. Returns undefined if the write was skipped or changed nothing. */
export function entryOfChange(change: Change): NewEntry | undefined {
  const { outcome, error, key, ref, reason, remarks, origin, ms, at, step } = change;
  if (outcome === "unchanged" || outcome === "skipped") return undefined;
  const isDrift = step.reason.kind === "drifted" || step.reason.kind === "deleted";
  const words =
    error === undefined
      ? [reason, ...remarks].join("; ")
      : `${step.kind} failed: ${error.code}: ${failureText(ref, error)}`;
  return {
    at: new Date(at).toISOString(),
    key,
    object: nameOf(ref),
    kind: error === undefined ? (isDrift ? "drift" : "write") : "failed",
    outcome,
    reason: shortText(words),
    authors: authorsOf(change),
    changes: changesOf(change),
    ...(origin === undefined ? {} : { file: origin.file, line: origin.line }),
    ms,
  };
}

/** Shows the write that begins or ends a DaemonSet's trial as that, and not as a change of its strategy. */
export function asTrial(entry: NewEntry, trial: "begins" | "ends"): NewEntry {
  const isMeans = ({ path, before, after }: FieldChangeView): boolean =>
    /^spec\.updateStrategy(?:\.type)?$/.test(path) &&
    (trial === "begins" ? after : before)?.includes("OnDelete") === true;
  const changes = entry.changes.filter((change) => !isMeans(change));
  if (trial === "begins") return { ...entry, changes, reason: `${entry.reason}; on trial on one node` };
  return {
    ...entry,
    changes,
    reason: changes.length === 0 ? "its trial has ended" : `${entry.reason}; its trial has ended`,
  };
}

/** The fields that the write changed. For drift, `before` is the other client's value and `after` the restored one. */
function changesOf({ fields }: Change): readonly FieldChangeView[] {
  return fields
    .slice(0, MAX_FIELDS)
    .map(({ path, before, after, owner }) => changeOf({ path, before, after, manager: owner?.manager }));
}

function authorsOf({ step }: Change): readonly string[] {
  if (step.reason.kind !== "drifted") return [];
  const managers = step.reason.fields.flatMap(({ owner }) =>
    owner === undefined ? [] : [shortText(owner.manager, 128)],
  );
  return [...new Set(managers)];
}
