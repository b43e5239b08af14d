import { gunzipSync, gzipSync } from "node:zlib";
import type { Engine, EngineState } from "../../../converge/index.ts";
import { isJsonObject } from "../../../object/index.ts";
import type { DirectoryEvidence } from "../desired/directory-evidence.ts";
import type { SourceState } from "../desired/source-memory.ts";

/** Keys of the status ConfigMap. */
export const STATUS_KEY = "status.json";
/** Base64 of gzipped JSON: a set of 20,000 held objects stays far below the limit of 1 MiB. */
export const STATE_KEY = "state";

/** So much room the status leaves in its ConfigMap, in characters. */
const MAX_STATE = 300_000;

/** What has to survive a restart. */
export interface SavedState extends EngineState {
  /** Left out by versions that did not know it. */
  readonly source?: SourceState;
}

/** What of a set has to survive a restart. */
export function savedState(of: {
  readonly engine: Pick<Engine, "state" | "desired">;
  readonly evidence: Pick<DirectoryEvidence, "state">;
}): SavedState {
  const { engine, evidence } = of;
  const state = engine.state();
  const { missing, finished = [] } = state;
  const left = [...missing.missing, ...finished].filter(({ key }) => !engine.desired.objects.has(key));
  return { ...state, source: evidence.state(left.map(({ key }) => key)) };
}

/**
 * Encodes what has to survive a restart. Equal states have equal texts. Where there is too much to tell of objects that left,
 * only that there was: then nothing is known of them, and whatever may hide them holds them.
 */
export function encodeState(state: SavedState): string {
  const text = pack(state);
  const { source } = state;
  if (text.length <= MAX_STATE || source === undefined) return text;
  const missing = { ...state.missing, missing: [] };
  return pack({ ...state, missing, isSearched: false, source: { ...source, known: -1, left: [] } });
}

function pack(state: SavedState): string {
  return gzipSync(JSON.stringify(state), { level: 6 }).toString("base64");
}

/** Decodes it; undefined where it is missing or damaged (then nothing is known, and what is missing is held rather than pruned). */
export function decodeState(text: string | undefined): SavedState | undefined {
  if (text === undefined) return undefined;
  try {
    const value: unknown = JSON.parse(
      gunzipSync(Buffer.from(text, "base64"), { maxOutputLength: 64 << 20 }).toString(),
    );
    return isSavedState(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function isSavedState(value: unknown): value is SavedState {
  if (!isJsonObject(value) || !isTexts(value.kinds) || !isTexts(value.confirmed)) return false;
  const { missing, source, finished } = value;
  return (
    isJsonObject(missing) &&
    isTexts(missing.broken) &&
    typeof missing.wasEmpty === "boolean" &&
    isListOf(missing.missing, isMissing) &&
    (source === undefined || isSourceState(source)) &&
    (finished === undefined || isListOf(finished, isFinished))
  );
}

function isSourceState(value: unknown): boolean {
  return (
    isJsonObject(value) &&
    typeof value.source === "string" &&
    Number.isInteger(value.set) &&
    Number.isInteger(value.known) &&
    isJsonObject(value.since) &&
    Object.values(value.since).every(Number.isInteger) &&
    isTexts(value.mounts) &&
    isListOf(value.left, isLeft)
  );
}

function isLeft(entry: unknown): boolean {
  const [file, set, keys]: readonly unknown[] = Array.isArray(entry) ? entry : [];
  return typeof file === "string" && Number.isInteger(set) && isTexts(keys);
}

function isFinished(entry: unknown): boolean {
  return (
    isJsonObject(entry) &&
    typeof entry.key === "string" &&
    typeof entry.digest === "string" &&
    Number.isInteger(entry.expires)
  );
}

function isMissing(entry: unknown): boolean {
  return (
    isJsonObject(entry) &&
    typeof entry.key === "string" &&
    typeof entry.sinceEmpty === "boolean" &&
    isTexts(entry.knownBroken)
  );
}

function isTexts(value: unknown): value is readonly string[] {
  return isListOf(value, (entry) => typeof entry === "string");
}

function isListOf(value: unknown, isEntry: (entry: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every((entry: unknown) => isEntry(entry));
}
