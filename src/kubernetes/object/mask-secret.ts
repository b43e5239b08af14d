import { isJsonObject } from "./json.ts";
import { equalJson, fieldOf } from "./json-value.ts";
import { maskFields } from "./masked-fields.ts";
import { keyMasksOf, maskKeys } from "./masked-keys.ts";
import type { JsonObject, KubeObject } from "./types.ts";
import { LAST_APPLIED_ANNOTATION } from "./well-known.ts";

const MASK = "***";
const MASK_CHANGED = "*** (changed)";
/** Fields that identify the object and are not masked. */
const OPEN_FIELDS: ReadonlySet<string> = new Set(["apiVersion", "kind", "metadata"]);

/**
 * Whether an object is a core Secret, even with a misspelled kind or apiVersion. A manifest with `kind: secret` or
 * `apiVersion: core/v1` is rejected, but its values are still confidential.
 */
export function isSecret({ apiVersion, kind }: Pick<KubeObject, "apiVersion" | "kind">): boolean {
  return kind.toLowerCase() === "secret" && (!apiVersion.includes("/") || apiVersion.startsWith("core/"));
}

/**
 * Replaces all values of a Secret with `***`, except its metadata and key names. Unknown fields are masked too, because a
 * misspelled `stringdata` or a misplaced `data` is just as confidential. For objects of any kind, it also masks the fields
 * that the `keelson.dev/masked` annotation lists.
 */
export function maskSecret(object: KubeObject): KubeObject {
  return maskSecretPair(object, object).after ?? object;
}

/**
 * Masks the Secret values on both sides of a comparison. A value becomes `***`, or `*** (changed)` in `after` if the sides
 * differ. kubectl's last-applied annotation is masked too, because it repeats the values. For objects of any kind, also
 * masks the fields and keys that the `keelson.dev/masked` annotation lists on either side.
 */
export function maskSecretPair(
  before: KubeObject | undefined,
  after: KubeObject | undefined,
): { readonly before: KubeObject | undefined; readonly after: KubeObject | undefined } {
  const was = before && maskFields(before, after);
  const is = after && maskFields(after, before, true);
  const earlier =
    before && isSecret(before) ? maskAll({ ...before, metadata: (was ?? before).metadata }, undefined) : was;
  const later = after && isSecret(after) ? maskAll({ ...after, metadata: (is ?? after).metadata }, before) : is;
  const keys = keyMasksOf([before, after]);
  return { before: earlier && maskKeys(earlier, keys), after: later && maskKeys(later, keys) };
}

function maskAll(object: KubeObject, earlier: KubeObject | undefined): KubeObject {
  const masked: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(object)) {
    if (!OPEN_FIELDS.has(name) && field !== undefined) masked[name] = maskField(field, fieldOf(earlier, name));
  }
  return { ...object, ...masked, metadata: maskMetadata(object.metadata, earlier?.metadata) };
}

function maskField(field: unknown, earlier: unknown): unknown {
  if (!isJsonObject(field)) return maskValue(field, earlier);
  return Object.fromEntries(
    Object.keys(field).map((name) => [name, maskValue(fieldOf(field, name), fieldOf(earlier, name))]),
  );
}

function maskMetadata(metadata: KubeObject["metadata"], earlier: JsonObject | undefined): KubeObject["metadata"] {
  const text = fieldOf(metadata.annotations, LAST_APPLIED_ANNOTATION);
  if (text === undefined) return metadata;
  const earlierText = fieldOf(fieldOf(earlier, "annotations"), LAST_APPLIED_ANNOTATION);
  return {
    ...metadata,
    annotations: { ...metadata.annotations, [LAST_APPLIED_ANNOTATION]: maskValue(text, earlierText) },
  };
}

function maskValue(value: unknown, earlier: unknown): string {
  return earlier === undefined || equalJson(value, earlier) ? MASK : MASK_CHANGED;
}
