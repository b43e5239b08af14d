import { gunzipSync, gzipSync } from "node:zlib";
import * as v from "valibot";
import type { EngineState } from "../../../engine/index.ts";
import type { Digest } from "../../../object/index.ts";

/** Keys of the status ConfigMap. */
export const STATUS_KEY = "status.json";
/**
 * The key of the saved state. The value is base64 of gzipped JSON, so it stays far below 1 MiB even with 20,000 blocked
 * prunes.
 */
export const STATE_KEY = "state";

/** The maximum length of the encoded state in the status ConfigMap, in characters. */
const MAX_STATE = 300_000;

/** The state that must survive a restart. */
export interface SavedState extends EngineState {
  /** Absent in state that older Keelson releases wrote. */
  readonly source?: SourceState;
  readonly healthy?: readonly (readonly [addon: string, HealthyVersion])[] | undefined;
  readonly dependencies?: DependenciesState | undefined;
  readonly statefulSets?: readonly StatefulSetState[] | undefined;
  readonly hostNetwork?: readonly HostNetworkState[] | undefined;
  /**
   * The timestamp of a prune confirmation that must not be used again. Set if a removed object was added back after the user
   * confirmed. Removing the same objects again gives the same digest, so the old confirmation would otherwise match.
   */
  readonly spentConfirmation?: number | undefined;
}

/** The placeholder source name for state that was stored before sources had names. */
export const SAME_SOURCE = "*";

/**
 * The stored state of the manifest source. A desired set is one version of all desired objects. Desired sets are numbered
 * in sequence, and every number in this interface is the number of a desired set.
 */
export interface SourceState {
  /** The name of the active source. */
  readonly source: string;
  readonly set: number;
  /** For objects that `left` does not list: the number of the last desired set that declared them, or -1 if unknown. */
  readonly known: number;
  /**
   * Maps each condition that can make objects look removed, such as a file error, to the number of the desired set in which
   * the condition began.
   */
  readonly since: Readonly<Record<string, number>>;
  /** Folders that have been mount points. */
  readonly mounts: readonly string[];
  /**
   * The keys of objects that are in the cluster but no longer declared. They are grouped by the file ("" if unknown) and
   * the desired set that last declared them. A key that several files declared is listed under each of those files.
   */
  readonly left: readonly (readonly [file: string, set: number, keys: readonly string[]])[];
  /**
   * The add-ons whose applied objects are older than their files, because of a rollback or a pending render. Maps each one
   * to the last desired set in which it was up to date. The key "" stands for all add-ons.
   *
   * If an object of such an add-on turns out to be missing from the source, any source error after that set may be the
   * cause.
   */
  readonly behind?: Readonly<Record<string, number>>;
  /**
   * Set when the source becomes empty, and cleared once it has its previous files again.
   * - `files` is the digest of those previous files.
   * - `earlier` is set if the source was also empty on an earlier occasion, and that still blocks prunes. It is the number
   *   of the desired set at that time.
   */
  readonly emptied?: { readonly files: string; readonly earlier?: number };
}

/** The stored state of an add-on that has dependencies, or that other add-ons depend on. Serializable as JSON. */
export interface OrderedAddon {
  readonly addon: string;
  readonly after: readonly string[];
  /** The keys of the add-on's objects that are not in a package. A package's objects are identified by a label instead. */
  readonly keys: readonly string[];
}

/** The stored state of dependencies. */
export interface DependenciesState {
  readonly order: readonly OrderedAddon[];
  /** The start time of each wait for a dependency, by object key or package name. In milliseconds since the epoch. */
  readonly since: readonly (readonly [string, number])[];
}

/** The last healthy version of an add-on, and a revision that contains it. */
export interface HealthyVersion {
  readonly version: Digest;
  readonly revision: number;
  /**
   * The name under which `revision` stores the add-on. Set if the add-on was later renamed and upgraded in the same change.
   */
  readonly storedAs?: string | undefined;
  /** A digest of the package input that this version was rendered from, if known. See `inputKey`. */
  readonly key?: Digest | undefined;
  /** The add-on's time limit for automatic rollback. */
  readonly limitMs: number;
  /** The digests of this version's Pod templates. Absent in state that earlier Keelson releases wrote. */
  readonly templates?: readonly string[] | undefined;
  /** The time at which an upgrade replaced this version, in milliseconds since the epoch. */
  readonly leftAt?: number | undefined;
  /**
   * The healthy version before this one. If the add-on starts to crash-loop before the time `until`, it is rolled back to
   * that version.
   */
  readonly previous?:
    | (Pick<HealthyVersion, "version" | "revision" | "storedAs" | "key" | "templates" | "leftAt"> & {
        readonly until: number;
      })
    | undefined;
}

/** Which revisions of a StatefulSet were healthy, and which were rejected or never healthy. Oldest first. */
export interface StatefulSetState {
  readonly key: string;
  readonly uid: string;
  readonly healthy: readonly string[];
  readonly failed: readonly string[];
}

/** A DaemonSet on the host network, with the digest of its desired Pod template. */
export interface HostNetworkState {
  readonly key: string;
  readonly template: string;
  readonly upgrade?: NetworkUpgrade | undefined;
}

/** A change of a host-network DaemonSet's Pod template, while its effect on the nodes is watched. */
export interface NetworkUpgrade {
  /** The digest of the last Pod template with which the nodes had a network; "" if it is unknown. */
  readonly from: string;
  readonly nodes: UpgradedNodes;
  /** The rollout's Pod counts, and when they last changed, in milliseconds since the epoch. */
  readonly progress: string;
  readonly progressAt: number;
  /** The step of the rollout after which the nodes have had time to report a failure. */
  readonly reported?: string | undefined;
}

/** The nodes that are not ready during an upgrade. */
export interface UpgradedNodes {
  /** When the upgrade began, in milliseconds since the epoch. */
  readonly since: number;
  /** The nodes whose network the upgrade has taken down. */
  readonly down: readonly string[];
  /** The nodes that are not ready for another reason. Absent until the nodes have been read. */
  readonly excused?: readonly string[] | undefined;
}

/**
 * Encodes the saved state. Equal states produce equal strings. If the result is too large, the list of removed objects is
 * left out. After a restart, Keelson then does not know when those objects were last declared. It does not prune them while
 * any source error could explain their absence.
 */
export function encodeState(state: SavedState): string {
  const text = pack(state);
  const { source } = state;
  if (text.length <= MAX_STATE || source === undefined) return text;
  const missing = { ...state.missing, missing: [] };
  return pack({
    ...state,
    missing,
    changes: { removed: [], unapplied: [] },
    isSearched: false,
    dependencies: state.dependencies && {
      order: state.dependencies.order.map((each) => ({ ...each, keys: [] })),
      since: [],
    },
    source: { ...source, known: -1, left: [] },
  });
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
    return v.is(SAVED_STATE, value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/**
 * The saved state in the data of a status ConfigMap, for the engine to continue from.
 *
 * Releases whose status has held prunes without findings did not store `isRemoved`. It is set here for each object that no
 * error or empty source can hide. Otherwise a rollback of the set would keep the object, and its prune could not be confirmed.
 */
export function savedStateOf(data: Readonly<Record<string, string>> = {}): SavedState | undefined {
  const state = decodeState(data[STATE_KEY]);
  if (!state?.missing.missing.length || !v.safeParse(STATUS_WITHOUT_FINDINGS, data[STATUS_KEY]).success) return state;
  const missing = state.missing.missing.map((each) => {
    const mayBeHidden = each.sinceEmpty || state.missing.broken.some((error) => !each.knownBroken.includes(error));
    return mayBeHidden ? each : { ...each, isRemoved: true };
  });
  return { ...state, missing: { ...state.missing, missing } };
}

const STATUS_WITHOUT_FINDINGS = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ held: v.object({ digest: v.string(), findings: v.optional(v.never()) }) }),
);
const TEXTS = v.array(v.string());
const INTEGER = v.pipe(v.number(), v.integer());
const FLAG = v.exactOptional(v.boolean());
const VERSION = {
  version: v.string(),
  revision: INTEGER,
  storedAs: v.optional(v.string()),
  templates: v.optional(TEXTS),
  leftAt: v.optional(v.number()),
};
const HEALTHY = v.object({
  ...VERSION,
  limitMs: v.number(),
  previous: v.optional(v.object({ ...VERSION, until: v.number() })),
});

const NETWORK_UPGRADE = v.object({
  from: v.string(),
  nodes: v.object({ since: v.number(), down: TEXTS, excused: v.optional(TEXTS) }),
  progress: v.string(),
  progressAt: v.number(),
  reported: v.optional(v.string()),
});

/** The schema of the saved state. Use it with `v.is`, not `v.parse`, which would drop unknown fields. */
const SAVED_STATE: v.GenericSchema<SavedState> = v.object({
  kinds: TEXTS,
  confirmed: TEXTS,
  confirmedFindings: v.exactOptional(v.array(v.tuple([TEXTS, TEXTS]))),
  passedOver: v.exactOptional(TEXTS),
  verified: v.exactOptional(TEXTS),
  isSearched: FLAG,
  spentConfirmation: v.optional(v.number()),
  healthy: v.optional(v.array(v.tuple([v.string(), HEALTHY]))),
  statefulSets: v.optional(v.array(v.object({ key: v.string(), uid: v.string(), healthy: TEXTS, failed: TEXTS }))),
  hostNetwork: v.optional(
    v.array(v.object({ key: v.string(), template: v.string(), upgrade: v.optional(NETWORK_UPGRADE) })),
  ),
  dependencies: v.optional(
    v.object({
      order: v.array(v.object({ addon: v.string(), after: TEXTS, keys: TEXTS })),
      since: v.array(v.tuple([v.string(), v.number()])),
    }),
  ),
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
  changes: v.exactOptional(
    v.object({
      removed: v.array(v.tuple([INTEGER, TEXTS])),
      unapplied: v.array(v.tuple([v.string(), v.string(), INTEGER])),
      joined: v.exactOptional(
        v.array(
          v.union([v.tuple([v.string(), v.array(INTEGER), v.array(INTEGER)]), v.tuple([v.string(), v.array(INTEGER)])]),
        ),
      ),
      copies: v.exactOptional(TEXTS),
      withheld: v.exactOptional(TEXTS),
      errors: v.exactOptional(v.array(v.tuple([v.string(), v.array(INTEGER)]))),
    }),
  ),
  finished: v.exactOptional(v.array(v.object({ key: v.string(), digest: v.string(), expires: INTEGER }))),
  source: v.exactOptional(
    v.object({
      source: v.string(),
      set: INTEGER,
      known: INTEGER,
      since: v.record(v.string(), INTEGER),
      mounts: TEXTS,
      left: v.array(v.tuple([v.string(), INTEGER, TEXTS])),
      behind: v.exactOptional(v.record(v.string(), INTEGER)),
      emptied: v.exactOptional(v.object({ files: v.string(), earlier: v.exactOptional(INTEGER) })),
    }),
  ),
});
