import {
  equalJson,
  type FieldSet,
  fieldOf,
  formatPath,
  guessKeyNames,
  IGNORE_FIELDS_ANNOTATION,
  isJsonObject,
  isLeaf,
  itemFields,
  type JsonObject,
  type KubeObject,
  shapeOf,
  subtree,
} from "../object/index.ts";
import { injectedFieldsOf } from "./controller-fields.ts";
import { stripEmptyContainers } from "./empty-containers.ts";
import { parseFieldPath, type Selector, selectsItem, splitFieldPaths } from "./field-selector.ts";

type Path = readonly Selector[];

/** The fields that identify an object cannot be ignored. */
const IDENTITY = new Set(["apiVersion", "kind", "metadata", "metadata.name", "metadata.namespace"]);

/**
 * The paths of the fields that Keelson leaves to other field managers. These are injected CA bundles, and the fields in the
 * annotation `keelson.dev/ignore-fields`. `invalid` lists the annotation's unusable entries: malformed paths, and fields
 * that identify the object, such as `metadata.name`.
 */
export function ignoredFieldsOf(object: JsonObject): {
  readonly paths: readonly Path[];
  readonly invalid: readonly string[];
} {
  const setting = fieldOf(fieldOf(object.metadata, "annotations"), IGNORE_FIELDS_ANNOTATION);
  const paths: Path[] = [];
  const invalid: string[] = [];
  for (const text of [...(typeof setting === "string" ? splitFieldPaths(setting) : []), ...injectedFieldsOf(object)]) {
    const path = parseFieldPath(text);
    if (path === undefined || IDENTITY.has(text.replace(/^\./, ""))) invalid.push(text);
    else paths.push(path);
  }
  return { paths, invalid };
}

/**
 * Rewrites the ignored paths of a Secret or ConfigMap so that they match the stored object: `stringData.tls.key` becomes
 * `data["tls.key"]`. This happens once, when the manifest is loaded, so that it cannot change the meaning of a stored revision.
 */
export function withDataPaths(object: JsonObject): JsonObject {
  const { apiVersion, kind, metadata } = object;
  if (apiVersion !== "v1" || (kind !== "Secret" && kind !== "ConfigMap") || !isJsonObject(metadata)) return object;
  const { annotations } = metadata;
  const setting = fieldOf(annotations, IGNORE_FIELDS_ANNOTATION);
  if (typeof setting !== "string" || !isJsonObject(annotations)) return object;
  const written = splitFieldPaths(setting);
  const stored = written.map((text) =>
    text
      .replace(/^\.?stringData\b/, "data")
      .replace(/^\.?(data|binaryData)\.([\w-]*\.[\w.-]*)$/, (_, map: string, key: string) => formatPath([map, key])),
  );
  if (equalJson(stored, written)) return object;
  const rewritten = { ...annotations, [IGNORE_FIELDS_ANNOTATION]: stored.join(", ") };
  return { ...object, metadata: { ...metadata, annotations: rewritten } };
}

/** The object without the fields at these paths. */
export function withoutIgnoredFields(object: JsonObject, paths: readonly Path[]): JsonObject {
  return paths.reduce((rest, path) => inObject(rest, path, undefined), object);
}

/**
 * Returns the manifest to apply to `live`, with the ignored fields removed. There are two exceptions:
 * - Inside an atomic list or map, an ignored field is set to its live value. An apply replaces the whole list or map, so
 *   omitting the field would delete it.
 * - In a list item that `live` does not have yet, an ignored field keeps the manifest's value.
 */
export function withLiveIgnoredFields(object: JsonObject, live: KubeObject): JsonObject {
  const root = { value: live, fields: shapeOf(live) };
  return stripEmptyContainers(ignoredFieldsOf(object).paths.reduce((rest, path) => inObject(rest, path, root), object));
}

/** A part of the live object, with the managedFields of all managers for that part. */
interface Live {
  readonly value: unknown;
  readonly fields: FieldSet | undefined;
}

/** Whether the live value is atomic. managedFields show an atomic value as a leaf, and never list the fields inside it. */
function isAtomic(live: Live | undefined): boolean {
  return live?.fields !== undefined && isLeaf(live.fields);
}

function inValue(value: unknown, path: Path, live: Live | undefined): unknown {
  if (path.length === 0) return undefined;
  if (Array.isArray(value)) return inList(value, path, live);
  return isJsonObject(value) ? inObject(value, path, live) : value;
}

function inObject(object: JsonObject, [selector, ...rest]: Path, live: Live | undefined): JsonObject {
  if (selector?.kind !== "field") return object;
  const { name } = selector;
  const [declared, current] = [fieldOf(object, name), fieldOf(live?.value, name)];
  const value = isAtomic(live)
    ? inAtomic(declared, rest, current)
    : inValue(declared, rest, live && { value: current, fields: subtree(live.fields, `f:${name}`) });
  if (value !== undefined) return { ...object, [name]: value };
  return declared === undefined ? object : Object.fromEntries(Object.entries(object).filter(([each]) => each !== name));
}

function inAtomic(declared: unknown, path: Path, current: unknown): unknown {
  if (path.length === 0) return current;
  // If the manifest lacks the parent of the ignored field, start from an empty list or map.
  const parent = declared ?? (Array.isArray(current) ? [] : {});
  const value = inValue(parent, path, { value: current, fields: {} });
  return equalJson(value, parent) ? declared : value;
}

function inList(list: readonly unknown[], [selector, ...rest]: Path, live: Live | undefined): readonly unknown[] {
  if (selector === undefined) return list;
  const current: readonly unknown[] = Array.isArray(live?.value) ? live.value : [];
  if (rest.length === 0) {
    const kept = list.filter((item, index) => !selectsItem(selector, item, index));
    if (isAtomic(live))
      for (const [index, item] of current.entries())
        if (selectsItem(selector, item, index)) kept.splice(index, 0, item);
    return kept;
  }
  const counterparts = counterpartsOf(list, current, rest);
  return list.map((item, index) => {
    if (!selectsItem(selector, item, index)) return item;
    if (live === undefined) return inValue(item, rest, undefined);
    const value = counterparts[index];
    const fields = isAtomic(live) ? {} : itemFields(live.fields ?? {}, value);
    return value === undefined ? item : inValue(item, rest, { value, fields });
  });
}

/**
 * Finds the matching live item for each list item of the manifest. Matches by a key such as `name` first, then by equal
 * content, then by position.
 */
function counterpartsOf(list: readonly unknown[], current: readonly unknown[], ignored: Path): readonly unknown[] {
  const [ours = [], theirs = []] = [list, current].map((items) =>
    items.map((item) => inValue(item, ignored, undefined)),
  );
  const keys = guessKeyNames(ours, theirs);
  const keyOf = (item: unknown): unknown =>
    keys?.map((key) => fieldOf(item, key) ?? (key === "protocol" ? "TCP" : null)) ?? item;
  const free = new Set(theirs.keys());
  const matches = ours.map((item) => {
    const found = [...free].find((index) => equalJson(keyOf(item), keyOf(theirs[index]))) ?? -1;
    free.delete(found);
    return found;
  });
  return matches.map((found, index) => current[found < 0 && keys === undefined && free.has(index) ? index : found]);
}
