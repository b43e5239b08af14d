import * as v from "valibot";
import { KeelsonError } from "../errors/index.ts";
import { type ApiResource, defineResource } from "../kube/index.ts";
import { isJsonObject, type KubeObject, PART_OF_LABEL } from "../object/index.ts";
import type { ChartVersion } from "../render/index.ts";
import type { RevisionSummary } from "./revision.ts";
import type { PackRef } from "./revision-index.ts";

/** The Secret resource. Defined statically, because every API server serves it and discovery is not needed. */
export const SECRETS: ApiResource = defineResource("v1", "Secret", "secrets");

/**
 * A chart's name and versions, as they are stored.
 *
 * @internal The published types must not import valibot, which is bundled.
 */
export const CHART: v.GenericSchema<ChartVersion> = v.object({
  name: v.string(),
  version: v.string(),
  appVersion: v.exactOptional(v.string()),
});

const TYPE = "keelson.dev/revision";
/** The label with the name of the add-on set. Its value is "" for the default set. */
const SET_LABEL = "keelson.dev/set";
/** The label with the revision's number, on the Secret that contains the revision's index. */
const REVISION_LABEL = "keelson.dev/revision";
/**
 * The label on a Secret that stores a pack (compressed text). The key depends on the kind of pack, and the value is the
 * pack's name. The keys differ so that Keelson releases without package support garbage-collect only `plain` packs.
 */
const PACK_LABELS: Readonly<Record<PackKind, string>> = {
  plain: "keelson.dev/pack",
  packaged: "keelson.dev/package-pack",
  render: "keelson.dev/render-pack",
  state: "keelson.dev/state-pack",
};
/**
 * The annotation that points to a second index, which lists the revision's objects that come from packages. That index is
 * separate, so that Keelson releases without package support never apply those objects.
 */
const PACKAGE_INDEX_ANNOTATION = "keelson.dev/package-index";
/**
 * The annotation with the revision's summary as JSON. A metadata-only list of the Secrets therefore returns the whole
 * history.
 */
const SUMMARY_ANNOTATION = "keelson.dev/revision";

/**
 * The annotation that lists the packs (compressed texts, stored in Secrets) that contain a revision's objects. If the
 * revision's index is too large for one Secret, the pack with the index is listed too.
 */
const PACKS_ANNOTATION = "keelson.dev/packs";
/**
 * The annotation that locates a revision's compressed index, by its name and the number of chunks that it is split into.
 * The first chunk is stored in the annotated Secret itself.
 */
const INDEX_ANNOTATION = "keelson.dev/index";

/** Marks a Secret that was copied from a namespace that other users can write to. */
const IMPORTED_ANNOTATION = "keelson.dev/imported";

const VALUE = "gzip";

/** The label selector for an add-on set's revision Secrets. Each of them contains the index of one revision. */
export function revisionSelector(set: string): string {
  return ownSelector(set, REVISION_LABEL);
}

/**
 * The content of a pack (compressed text, stored in Secrets). `plain`: a revision's objects from plain manifests.
 * `packaged`: a revision's objects from packages. `render`: a package's stored render. `state`: an update of the set's state.
 */
export type PackKind = "plain" | "packaged" | "render" | "state";

/** The label selector for the Secrets that Keelson stores for an add-on set and that have `label`. */
export function ownSelector(set: string, label: string): string {
  return `${PART_OF_LABEL}=keelson,${SET_LABEL}=${set},${label}`;
}

/** The labels on every Secret that Keelson stores for an add-on set. */
export function ownLabels(set: string): Readonly<Record<string, string>> {
  return { [PART_OF_LABEL]: "keelson", [SET_LABEL]: set };
}

/** The label selector for the Secrets that store an add-on set's compressed data of this kind. */
export function packSelector(set: string, kind: PackKind = "plain"): string {
  return ownSelector(set, PACK_LABELS[kind]);
}

/** Name of the Secret that points to a package's active render. */
export function renderName(set: string, name: string): string {
  return `${prefix("keelson-render", set)}.${name}`;
}

/** Name of the Secret with the last good overrides. */
export function overridesName(set: string): string {
  return prefix("keelson-overrides", set);
}

/** Name of the Secret with the exit codes and log lines of failed hooks and of versions that were rolled back. */
export function failuresName(set: string): string {
  return prefix("keelson-failures", set);
}

/**
 * The name of a revision's Secret. An add-on set's name cannot contain a dot, so the Secret names of two sets never
 * collide.
 */
export function revisionName(set: string, revision: number): string {
  return `${prefix("keelson-revision", set)}.${revision}`;
}

/** The name of the Secret that stores one chunk of the compressed data named `pack`. */
export function chunkName(set: string, pack: string, chunk: number): string {
  return `${prefix("keelson-objects", set)}.${pack}.${chunk}`;
}

function prefix(name: string, set: string): string {
  return set === "" ? name : `${name}-${set}`;
}

/** The fields that all of Keelson's Secrets have. */
export interface SecretContent {
  readonly name: string;
  readonly namespace: string;
  readonly set: string;
  readonly value: Buffer;
}

/** The data in the annotations of a revision's Secret. */
export interface RevisionMarks {
  readonly summary: RevisionSummary;
  readonly index: PackRef;
  /** The index of the revision's objects that come from packages. Undefined if there are no such objects. */
  readonly packageIndex?: PackRef | undefined;
  /** The names of all packs (compressed texts, stored in other Secrets) that the revision needs. */
  readonly packs: readonly string[];
}

/** Builds the Secret with a revision's index. It is immutable, because a revision never changes. */
export function revisionSecret(content: SecretContent, { summary, index, packageIndex, packs }: RevisionMarks): string {
  const labels = { [REVISION_LABEL]: String(summary.revision) };
  return secret(content, labels, {
    [SUMMARY_ANNOTATION]: JSON.stringify(summary),
    [INDEX_ANNOTATION]: `${index.name} ${index.chunks}`,
    [PACKS_ANNOTATION]: packs.join(" "),
    ...(packageIndex === undefined
      ? {}
      : { [PACKAGE_INDEX_ANNOTATION]: `${packageIndex.name} ${packageIndex.chunks}` }),
  });
}

/** Reads the annotations that {@link revisionSecret} wrote; undefined if they are damaged. */
export function marksOf(object: KubeObject): RevisionMarks | undefined {
  const summary = summaryOf(object);
  const {
    [INDEX_ANNOTATION]: plain,
    [PACKAGE_INDEX_ANNOTATION]: packaged,
    [PACKS_ANNOTATION]: packs = "",
  } = object.metadata.annotations ?? {};
  const [index, packageIndex] = [parsePackRef(plain), parsePackRef(packaged)];
  if (summary === undefined || index === undefined || (packaged !== undefined && packageIndex === undefined))
    return undefined;
  return { summary, index, packageIndex, packs: packs.split(" ").filter((each) => each !== "") };
}

function parsePackRef(text = ""): PackRef | undefined {
  const [name = "", chunks = ""] = text.split(" ");
  return name !== "" && /^[1-9]\d{0,3}$/.test(chunks) ? { name, chunks: Number(chunks) } : undefined;
}

/** Builds the Secret that stores one chunk of the compressed data named `pack`. */
export function chunkSecret(content: SecretContent, pack: string, kind: PackKind): string {
  return secret(content, { [PACK_LABELS[kind]]: pack }, {});
}

function secret(
  { name, namespace, set, value }: SecretContent,
  labels: Readonly<Record<string, string>>,
  annotations: Readonly<Record<string, string>>,
): string {
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Secret",
    type: TYPE,
    immutable: true,
    metadata: { name, namespace, labels: { ...ownLabels(set), ...labels }, annotations },
    data: { [VALUE]: value.toString("base64") },
  });
}

/** Builds the copy of one of Keelson's Secrets for another namespace. */
export function importedSecret({ metadata, data, type }: KubeObject, namespace: string): string {
  const { name, labels, annotations } = metadata;
  const marked = { ...annotations, [IMPORTED_ANNOTATION]: metadata.namespace ?? "" };
  const copy = { name, namespace, labels, annotations: marked };
  return JSON.stringify({ apiVersion: "v1", kind: "Secret", type, immutable: true, metadata: copy, data });
}

/** The value of one of Keelson's Secrets. @throws KeelsonError Unreadable */
export function packedValueOf(object: KubeObject): Buffer {
  const value = isJsonObject(object.data) ? object.data[VALUE] : undefined;
  if (typeof value === "string") return Buffer.from(value, "base64");
  throw new KeelsonError(
    "Unreadable",
    `Secret ${object.metadata.name ?? ""}: it has no "${VALUE}", so it is not part of a revision`,
  );
}

/** The name of the pack (compressed text) of which this Secret stores a chunk. */
export function packOf(object: KubeObject, kind: PackKind): string | undefined {
  return object.metadata.labels?.[PACK_LABELS[kind]];
}

function summaryOf(object: KubeObject): RevisionSummary | undefined {
  const text = object.metadata.annotations?.[SUMMARY_ANNOTATION];
  try {
    const value: unknown = text === undefined ? undefined : JSON.parse(text);
    if (!v.is(SUMMARY, value)) return undefined;
    return object.metadata.annotations?.[IMPORTED_ANNOTATION] === undefined ? value : { ...value, isImported: true };
  } catch {
    return undefined;
  }
}

const COUNT = v.pipe(v.number(), v.integer());
const SUMMARY: v.GenericSchema<RevisionSummary> = v.object({
  ...v.entriesFromList(["revision", "objects", "added", "changed", "removed", "failed"], COUNT),
  ...v.entriesFromList(["time", "cause", "digest", "set", "instance"], v.string()),
  result: v.picklist(["applied", "failed"]),
  rollbackTo: v.exactOptional(COUNT),
  failedAddons: v.exactOptional(v.array(v.string())),
  incomplete: v.exactOptional(v.array(v.string())),
  unserved: v.exactOptional(v.array(v.string())),
  source: v.exactOptional(v.object({ digest: v.string(), packages: v.record(v.string(), v.string()) })),
  charts: v.exactOptional(v.record(v.string(), CHART)),
  renders: v.exactOptional(v.record(v.string(), v.string())),
  inputs: v.exactOptional(v.record(v.string(), v.string())),
  otherInputs: v.exactOptional(v.record(v.string(), v.string())),
  layout: v.exactOptional(v.string()),
  hasLeaving: v.exactOptional(v.literal(true)),
  continuedEdits: v.exactOptional(v.record(v.string(), v.number())),
  errorDigests: v.exactOptional(v.record(v.string(), v.string())),
  awaited: v.exactOptional(v.record(v.string(), v.string())),
  isUnfinished: v.exactOptional(v.literal(true)),
  continues: v.exactOptional(v.literal(true)),
  limit: v.exactOptional(COUNT),
  unapplied: v.exactOptional(v.array(v.string())),
  stuckWorkloads: v.exactOptional(v.array(v.string())),
  artifact: v.exactOptional(
    v.object({ digest: v.string(), revision: v.optional(v.string()), source: v.optional(v.string()) }),
  ),
  journal: v.exactOptional(v.object({ sequence: v.number(), hash: v.string() })),
});
