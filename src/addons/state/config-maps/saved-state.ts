import { gunzipSync, gzipSync } from "node:zlib";
import * as v from "valibot";
import type { EngineState } from "../../../engine/index.ts";
import { SAVED_HEALTH, type SavedHealth } from "./saved-health.ts";

/** Keys of the status ConfigMap. */
export const STATUS_KEY = "status.json";
/**
 * The key of the saved state. The value is base64 of gzipped JSON, so it stays far below 1 MiB even with 20,000 blocked
 * prunes.
 */
export const STATE_KEY = "state";

/** The maximum length of the encoded state in the status ConfigMap, in characters. */
const MAX_STATE = 300_000;

/** What the engine and the health checks keep across a restart. The life cycle has its own state: see `StateStore`. */
export interface SavedState extends EngineState, SavedHealth {
  /**
   * The timestamp of a prune confirmation that must not be used again. Set if a removed object was added back after the user
   * confirmed. Removing the same objects again gives the same digest, so the old confirmation would otherwise match.
   */
  readonly spentConfirmation?: number | undefined;
  /** The name of the source, for commands that do not read the state. */
  readonly sourceName?: string | undefined;
}

/**
 * Encodes the saved state. Equal states produce equal strings. If the result is too large, the list of removed objects is
 * left out, so that the next leader searches the cluster for them.
 */
export function encodeState(state: SavedState): string {
  const text = pack(state);
  if (text.length <= MAX_STATE) return text;
  return pack({ ...state, missing: { ...state.missing, missing: [] }, isSearched: false, dependencies: undefined });
}

function pack(state: SavedState): string {
  return gzipSync(JSON.stringify(state), { level: 6 }).toString("base64");
}

/**
 * Decodes the saved state. Returns undefined if it is missing or damaged. Without the state, removed objects are not pruned.
 */
export function decodeState(text: string | undefined): SavedState | undefined {
  if (text === undefined) return undefined;
  try {
    const value: unknown = JSON.parse(
      gunzipSync(Buffer.from(text, "base64"), { maxOutputLength: 64 << 20 }).toString(),
    );
    return v.is(SAVED_STATE, value) && v.safeParse(SAVED_HEALTH, value).success ? value : undefined;
  } catch {
    return undefined;
  }
}

const TEXTS = v.array(v.string());
const INTEGER = v.pipe(v.number(), v.integer());
const FLAG = v.exactOptional(v.boolean());

/** The schema of the saved state. Use it with `v.is`, not `v.parse`, which would drop unknown fields. */
const SAVED_STATE: v.GenericSchema<SavedState> = v.object({
  kinds: TEXTS,
  confirmed: TEXTS,
  confirmedFindings: v.exactOptional(v.array(v.tuple([TEXTS, TEXTS]))),
  passedOver: v.exactOptional(TEXTS),
  verified: v.exactOptional(TEXTS),
  webhooks: v.exactOptional(
    v.array(v.object({ key: v.string(), backends: TEXTS, retry: v.exactOptional(v.number()) })),
  ),
  counts: v.exactOptional(
    v.array(
      v.object({
        key: v.string(),
        uid: v.string(),
        count: INTEGER,
        declared: INTEGER,
        isOfController: v.exactOptional(v.boolean()),
      }),
    ),
  ),
  isSearched: FLAG,
  spentConfirmation: v.optional(v.number()),
  missing: v.object({
    broken: TEXTS,
    wasEmpty: v.boolean(),
    missing: v.array(
      v.object({
        key: v.string(),
        knownBroken: TEXTS,
        sinceEmpty: v.boolean(),
        isLeftOver: FLAG,
        isRemoved: FLAG,
        needsConfirmation: FLAG,
      }),
    ),
  }),
  finished: v.exactOptional(v.array(v.object({ key: v.string(), digest: v.string(), expires: INTEGER }))),
});
