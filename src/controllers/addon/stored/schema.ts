// The stored form of each part of the state. Maps and sets are lists, and a record names its manifests by id.
import * as v from "valibot";
import type { Addon, Item, Manifests } from "../core/index.ts";

const COUNT = v.pipe(v.number(), v.integer(), v.minValue(0));
const TEXTS = v.array(v.string());
const KEYS = v.pipe(
  TEXTS,
  v.transform((keys) => new Set(keys)),
);
const FLAG = v.optional(v.boolean());
const HOOKS = v.object(v.entriesFromList(["pre", "post", "pre-delete", "post-delete"], COUNT));

const MEMBER = v.object({
  digest: v.string(),
  file: v.string(),
  role: v.picklist(["workload", "crd", "namespace", "volume", "other"]),
  isGenerated: FLAG,
  isEnsureExists: FLAG,
  after: v.optional(TEXTS),
  error: v.optional(v.string()),
});

/** @internal */
export const MANIFESTS: v.GenericSchema<unknown, Manifests> = v.object({
  digest: v.string(),
  members: v.pipe(
    v.array(v.tuple([v.string(), MEMBER])),
    v.transform((entries) => new Map(entries)),
  ),
});

/** @internal */
export const ITEM: v.GenericSchema<unknown, Item> = v.pipe(
  v.object({
    addon: v.string(),
    member: v.optional(MEMBER),
    since: COUNT,
    wasCreated: v.boolean(),
    hasMoved: FLAG,
    isProtected: FLAG,
    removal: v.optional(
      v.object({ revision: COUNT, generation: COUNT, cause: v.picklist(["files", "unmanaged", "apis"]) }),
    ),
  }),
  v.transform((item) => ({ ...item, member: item.member })),
);

/**
 * The schema of an add-on's record. `find` returns the manifests with an id.
 *
 * @internal
 */
export function addonSchema(find: (id: string) => Manifests | undefined): v.GenericSchema<unknown, Addon> {
  const manifests = v.pipe(
    v.string(),
    v.transform(find),
    v.custom<Manifests>((found) => found !== undefined, "its manifests are missing"),
  );
  const source = v.object({
    digest: v.string(),
    input: v.optional(v.string()),
    plain: v.optional(manifests),
    overrides: v.string(),
    error: v.optional(v.string()),
    mentions: KEYS,
    protects: KEYS,
  });
  const render = v.object({
    id: COUNT,
    input: v.string(),
    manifests,
    isUpgrade: v.boolean(),
    hooks: HOOKS,
    hooksDone: HOOKS,
    refresh: v.optional(v.number()),
    apis: v.optional(v.string()),
    isForApis: FLAG,
  });
  const entry = v.object({
    revision: COUNT,
    until: v.optional(COUNT),
    version: v.object({ id: v.string(), content: v.string(), render: v.optional(COUNT), isDeferred: FLAG, manifests }),
    restores: v.optional(COUNT),
    wasApplied: FLAG,
    wasHealthy: FLAG,
  });
  const mode = v.picklist(["Reconcile", "EnsureExists", "Unmanaged"]);
  return v.object({
    source: v.optional(source),
    settings: v.object({ mode, skipsHooks: v.boolean(), rollsBack: v.boolean(), after: TEXTS }),
    firstEdit: v.optional(COUNT),
    lastEdit: COUNT,
    renders: v.array(render),
    next: v.optional(COUNT),
    history: v.array(entry),
    firstRevision: v.optional(COUNT),
    isUninstalled: FLAG,
    isBehindFiles: FLAG,
    refreshed: v.optional(v.number()),
  });
}

/** The rest of the state. */
export interface Counters {
  readonly generation: number;
  readonly digest?: string | undefined;
  readonly settled: number;
  readonly revision: number;
  readonly revisedIn: number;
  readonly lastRender: number;
}

/** @internal */
export const COUNTERS: v.GenericSchema<unknown, Counters> = v.object({
  ...v.entriesFromList(["generation", "settled", "revision", "revisedIn", "lastRender"], COUNT),
  digest: v.optional(v.string()),
});
