// Each package has a "head": the Secret `keelson-render.NAME`. It contains the package's record, with a reference to the
// pack (the compressed objects) of each render. Fields that were added later must be optional, because earlier Keelson
// releases drop unknown fields when they write the Secret.
import * as v from "valibot";
import { inPackage, type ManifestObject } from "../manifest/index.ts";
import {
  type Digest,
  digestOf,
  equalJson,
  fieldOf,
  isMaskAnnotation,
  type KubeObject,
  parseJson,
  withoutMasks,
} from "../object/index.ts";
import type { EarlierRender, PackageRecord, Render } from "./package-record.ts";
import { CHART } from "./revision-secrets.ts";

/**
 * A package's render, in the form that is stored in a Secret. The digest of the package's files is stored twice:
 * - `input` has the old format, because earlier Keelson releases read this field.
 * - `digest` has the current format. It is missing if an earlier release has rewritten the Secret.
 */
export interface PackedRender extends Omit<EarlierRender, "legacyInput"> {
  readonly digest?: string | undefined;
}

/** A package's record as it is stored in the Secret `keelson-render.NAME`. */
export type Head = PackageRecord<PackedRender>;

/** The key in the Secret's `data` that contains the package's record. */
export const HEAD_KEY = "render.json";

/**
 * The maximum time by which a new object's managedFields timestamps may precede its creationTimestamp. The API server sets
 * them separately, so they can differ.
 */
const STAMPED_WITHIN_MS = 5_000;

const FLAG = v.optional(v.boolean());
const TEXTS = v.array(v.string());

const RUN = v.object({
  id: v.string(),
  event: v.picklist(["pre-install", "post-install", "pre-upgrade", "post-upgrade", "pre-delete", "post-delete"]),
  done: v.number(),
  startedAt: v.optional(v.number()),
  pod: v.optional(v.picklist(["started", "unschedulable"])),
  failures: v.number(),
  failure: v.optional(v.object({ message: v.string(), retryAt: v.number(), retry: v.optional(v.number()) })),
});

const RENDER = v.object({
  folder: v.string(),
  input: v.string(),
  digest: v.optional(v.string()),
  merged: v.optional(v.string()),
  id: v.optional(v.string()),
  secrets: v.optional(v.string()),
  files: v.optional(v.number()),
  progress: v.optional(RUN),
  skipsHooks: FLAG,
  isEnsureExists: FLAG,
  owesUpgrade: FLAG,
  namespace: v.string(),
  pack: v.object({ name: v.string(), chunks: v.number() }),
  warnings: v.optional(TEXTS),
  chart: v.optional(CHART),
  blank: v.optional(TEXTS),
  rollbackHooks: v.optional(TEXTS),
  succeededJobs: v.optional(TEXTS),
  expiry: v.optional(v.object({ object: v.string(), at: v.number() })),
  isUpgrade: FLAG,
  capabilities: v.optional(
    v.object({ version: v.string(), apis: v.string(), promised: v.optional(v.string()), unavailable: TEXTS }),
  ),
  holdsRemovals: FLAG,
  generatedSecrets: v.optional(TEXTS),
  needsRefresh: FLAG,
  adopted: v.optional(v.string()),
  parts: v.optional(v.object({ rest: v.string(), values: v.array(v.tuple([v.string(), v.string()])) })),
  optionalValues: v.optional(v.record(v.string(), v.string())),
});

const HEAD: v.GenericSchema<string, Head> = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    name: v.string(),
    active: v.optional(RENDER),
    next: v.optional(RENDER),
    run: v.optional(RUN),
    earlier: v.optional(
      v.array(v.object({ ...RENDER.entries, sharesCapabilities: FLAG, overriddenId: v.optional(v.string()) })),
    ),
    attempts: v.optional(
      v.array(v.object({ at: v.number(), chart: v.optional(CHART), failure: v.optional(v.string()) })),
    ),
    isOrphaning: FLAG,
    confirmsRemoval: FLAG,
    isUninstalled: FLAG,
    owesCleanup: FLAG,
    leftPasswords: v.optional(TEXTS),
    verifiedAt: v.optional(v.number()),
    isInstalled: v.boolean(),
    owesHooks: FLAG,
    isMigrating: FLAG,
    refreshed: v.optional(v.number()),
    aliases: v.optional(v.record(v.string(), v.string())),
    namespaceUid: v.optional(v.string()),
    lostNamespace: v.optional(v.object({ uid: v.string(), doubt: v.optional(v.string()) })),
    hookObjects: v.optional(
      v.array(v.object(v.entriesFromList(["apiVersion", "kind", "namespace", "name"], v.string()))),
    ),
  }),
  v.transform(({ earlier, ...head }) => ({
    ...head,
    ...(earlier && {
      earlier: earlier.map(({ sharesCapabilities, ...render }) =>
        sharesCapabilities === true ? { ...render, capabilities: head.active?.capabilities } : render,
      ),
    }),
  })),
);

/**
 * The value to store under {@link HEAD_KEY}, in base64. The list of the cluster's APIs is long and rarely changes, so an
 * earlier render with the same list as the active one has only the flag `sharesCapabilities`.
 */
export function encodeHead(head: Head): string {
  const earlier = head.earlier?.map(({ capabilities, ...render }) =>
    capabilities !== undefined && equalJson(capabilities, head.active?.capabilities)
      ? { ...render, sharesCapabilities: true }
      : { ...render, capabilities },
  );
  return Buffer.from(JSON.stringify({ ...head, earlier })).toString("base64");
}

/**
 * Parses the package record in a Secret. Returns undefined if the record is damaged. `manager` is the field manager with
 * which Keelson writes these Secrets.
 */
export function parseHead(secret: KubeObject, manager: string): Head | undefined {
  const head = v.safeParse(HEAD, Buffer.from(String(fieldOf(secret.data, HEAD_KEY)), "base64").toString());
  if (!head.success) return undefined;
  return isRestored(secret, manager) ? { ...head.output, isRestored: true } : head.output;
}

/**
 * Whether the Secret was restored from a backup. A restore leaves one of three signs: managedFields are missing, another
 * field manager owns the data, or Keelson's managedFields entry is older than the Secret's creationTimestamp.
 */
function isRestored({ metadata: { managedFields = [], creationTimestamp } }: KubeObject, own: string): boolean {
  const entry = managedFields.find(
    ({ manager, fieldsV1 }) => manager === own && fieldOf(fieldsV1?.["f:data"], `f:${HEAD_KEY}`) !== undefined,
  );
  return (
    entry === undefined || Date.parse(entry.time ?? "") + STAMPED_WITHIN_MS < Date.parse(String(creationTimestamp))
  );
}

/** See `RenderDetails.id`. */
export function renderId({ id, objects }: Pick<Render, "id" | "objects">): Digest {
  return id ?? digestOf(objects.map(unmaskedDigest).sort());
}

/** The digest that a package's object would have if none of its values were secret. */
function unmaskedDigest(object: ManifestObject): Digest {
  if (object.package === undefined || !Object.keys(object.annotations).some(isMaskAnnotation)) return object.digest;
  return inPackage({ ...object, digest: digestOf(withoutMasks(parseJson(object.body) as KubeObject)) }, object.package)
    .digest;
}
