import {
  ADOPTED_ANNOTATION,
  APPLIED_ANNOTATION,
  DENIES_ANNOTATION,
  type FieldPath,
  formatPath,
  IGNORE_FIELDS_ANNOTATION,
  isJsonObject,
  type JsonObject,
  LAST_APPLIED_ANNOTATION,
} from "../object/index.ts";
import { blankSelectorKeys } from "./blank-selectors.ts";
import { controllerAnnotationsOf, withoutPlaceholders } from "./controller-fields.ts";
import { stripEmptyContainers } from "./empty-containers.ts";
import { ignoredFieldsOf, withDataPaths, withIgnoredDigest, withoutIgnoredFields } from "./ignored-fields.ts";
import { type DuplicateKeys, isBuiltIn, withoutDuplicateKeys } from "./keyed-lists.ts";

/** A change that normalisation made to an object, to be reported to the manifest's author as a warning. */
export interface Finding {
  readonly message: string;
  /** The affected field. Used to find the line number for the warning. */
  readonly path: FieldPath;
  /** See `ObjectWarning.isAdvice`. */
  readonly isAdvice?: true;
}

/** The result of normalising an object. `object` is the form that is sent to the API server. */
export interface Normalised {
  readonly object: JsonObject;
  /**
   * Like `object`, but including the fields that `keelson.dev/ignore-fields` lists. Used to create the object. Undefined if
   * no field is ignored.
   */
  readonly initial: JsonObject | undefined;
  readonly findings: readonly Finding[];
  /** Set if the object cannot be applied without changing its meaning. Gives the reason. */
  readonly fault?: Finding | undefined;
}

/**
 * Normalises an object for server-side apply, without modifying the input.
 *
 * - Server-set fields are stripped: status, managedFields, resourceVersion, uid, creationTimestamp, generation,
 *   selfLink, deletionTimestamp, kubectl's last-applied annotation, and `keelson.dev/applied`. These fields suggest
 *   that the YAML was exported from a cluster, so one warning is reported. The empty fields that kubectl and
 *   controller-gen write (`status: {}`, `creationTimestamp: null`) cause no warning, nor does kubeadm's
 *   `resourceVersion: "0"`, which no stored object has.
 * - null fields are dropped, because a server-side apply would take ownership of them. In a custom resource, nulls
 *   outside `metadata` are kept, because null can be a value there.
 * - Placeholders for values that a controller fills in are dropped ({@link withoutPlaceholders}).
 * - A Secret's stringData is merged into data and takes precedence. Applying stringData would leave removed keys in the
 *   cluster (kubernetes#108008).
 * - If list items have the same key, only the last is kept ({@link withoutDuplicateKeys}). It is an error if that
 *   changes the object's meaning.
 * - Empty lists and maps are dropped only if they make the server write on every apply ({@link stripEmptyContainers}).
 * - The fields of `keelson.dev/ignore-fields` are dropped; {@link Normalised.initial} has them.
 */
export function normalise(input: JsonObject): Normalised {
  const findings: Finding[] = [];
  const declared = stripServerFields(input, findings);
  for (const each of containsNull(declared) ? blankSelectorKeys(declared) : [])
    findings.push({ ...each, isAdvice: true });
  let object = withoutNulls(declared);
  object = withData(withDataPaths(object));
  object = withoutPlaceholders(object);
  const { object: listed, duplicates } = withoutDuplicateKeys(object);
  const unique = withIgnoredDigest(listed);
  for (const { path, keys } of duplicates) {
    const message = `${formatPath(path)}: ${keys.join(" and ")} appears more than once: the last is used, remove the others`;
    findings.push({ message, path });
  }
  const { paths, invalid } = ignoredFieldsOf(unique);
  for (const text of invalid) {
    const message = `${IGNORE_FIELDS_ANNOTATION}: "${text}" is not a field that can be ignored`;
    findings.push({ message, path: ["metadata", "annotations", IGNORE_FIELDS_ANNOTATION] });
  }
  object = withoutIgnoredFields(unique, paths);
  const initial = object === unique ? undefined : stripEmptyContainers(unique);
  return { object: stripEmptyContainers(object), initial, findings, fault: errorOf(duplicates) };
}

function errorOf(duplicates: readonly DuplicateKeys[]): Finding | undefined {
  const found = duplicates.find(({ lossy }) => lossy !== undefined);
  if (found === undefined) return undefined;
  const message = `${formatPath(found.path)}: several items have the key ${found.lossy}; server-side apply accepts only one, and dropping the others would change the object: merge them`;
  return { message, path: found.path };
}

const SERVER_FIELDS = [
  "managedFields",
  "resourceVersion",
  "uid",
  "creationTimestamp",
  "generation",
  "selfLink",
  "deletionTimestamp",
  "deletionGracePeriodSeconds",
];
const SERVER_ANNOTATIONS = [LAST_APPLIED_ANNOTATION, APPLIED_ANNOTATION, ADOPTED_ANNOTATION, DENIES_ANNOTATION];

function stripServerFields(object: JsonObject, findings: Finding[]): JsonObject {
  const metadata = isJsonObject(object.metadata) ? object.metadata : {};
  const annotations = isJsonObject(metadata.annotations) ? metadata.annotations : {};
  const fields = SERVER_FIELDS.filter((name) => Object.hasOwn(metadata, name));
  const server = [...SERVER_ANNOTATIONS, ...controllerAnnotationsOf(object)].filter((name) =>
    Object.hasOwn(annotations, name),
  );
  if (fields.length === 0 && server.length === 0 && object.status === undefined) return object;
  const stripped = [
    ...(hasContent(object.status) ? ["status"] : []),
    ...fields.filter((name) => hasContent(metadata[name]) && metadata[name] !== "0").map((name) => `metadata.${name}`),
    ...server.map((name) => `the annotation ${name}`),
  ];
  if (stripped.length > 0) {
    const message = `looks like YAML exported from a cluster: ${stripped.join(", ")} left out`;
    findings.push({ message, path: stripped[0] === "status" ? ["status"] : ["metadata"] });
  }
  const rest = without(object, ["status"]);
  const left = without(annotations, server);
  if (server.length === 0) return { ...rest, metadata: without(metadata, fields) };
  if (Object.keys(left).length === 0) return { ...rest, metadata: without(metadata, [...fields, "annotations"]) };
  return { ...rest, metadata: { ...without(metadata, fields), annotations: left } };
}

/** Whether `value` contains anything other than empty, null, zero or false values. */
function hasContent(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(hasContent);
  return isJsonObject(value) ? Object.values(value).some(hasContent) : Boolean(value);
}

function without(object: JsonObject, names: readonly string[]): JsonObject {
  if (!names.some((name) => Object.hasOwn(object, name))) return object;
  return fromEntries(Object.entries(object).filter(([name]) => !names.includes(name)));
}

/** Builds an object with `Object.fromEntries`, which treats `__proto__` as an ordinary key. An assignment would not. */
const fromEntries = (entries: readonly (readonly [string, unknown])[]): JsonObject => Object.fromEntries(entries);

/**
 * Drops null fields at any depth. In a custom resource, drops them only from `metadata`. Null list items are kept, for the
 * API server to handle.
 */
function withoutNulls(object: JsonObject): JsonObject {
  if (!containsNull(object)) return object;
  const apiVersion = String(object.apiVersion);
  // An API group without a dot is built in, because the group of a CRD always has a dot.
  if (!apiVersion.includes(".") || isBuiltIn(apiVersion, String(object.kind))) return cleanedObject(object);
  return { ...object, metadata: cleaned(object.metadata) };
}

/** Whether the value contains a null at any depth. Few manifests do, so this check usually saves copying the object. */
function containsNull(value: unknown): boolean {
  if (typeof value !== "object") return false;
  if (value === null) return true;
  if (Array.isArray(value)) return value.some(containsNull);
  if (isJsonObject(value)) for (const name in value) if (containsNull(value[name])) return true;
  return false;
}

function cleanedObject(object: JsonObject): JsonObject {
  const entries = Object.entries(object);
  const kept = entries.filter(([, value]) => value !== null).map(([name, value]) => [name, cleaned(value)] as const);
  const isSame = kept.length === entries.length && kept.every(([name, value]) => value === object[name]);
  return isSame ? object : fromEntries(kept);
}

function cleaned(value: unknown): unknown {
  if (isJsonObject(value)) return cleanedObject(value);
  if (!Array.isArray(value)) return value;
  const list: readonly unknown[] = value;
  const items = list.map(cleaned);
  return items.every((item, index) => item === list[index]) ? value : items;
}

function withData(object: JsonObject): JsonObject {
  const { stringData, ...rest } = object;
  if (object.kind !== "Secret" || object.apiVersion !== "v1" || !isJsonObject(stringData)) return object;
  const data = rest.data ?? {};
  // Leave non-string values for the server to reject with its own message.
  if (!isJsonObject(data) || !Object.values(stringData).every((value) => typeof value === "string")) return object;
  const encoded = Object.entries(stringData).map(([key, value]) => [key, base64(String(value))] as const);
  const merged = fromEntries([...Object.entries(data), ...encoded]);
  return Object.keys(merged).length === 0 ? rest : { ...rest, data: merged };
}

const base64 = (text: string): string => Buffer.from(text, "utf8").toString("base64");
