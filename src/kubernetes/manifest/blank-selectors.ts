// Finds a selector's key that has no value. In YAML, `node-role.kubernetes.io/worker:` is a null, which is dropped. Pure.
import { type FieldPath, formatPath, isJsonObject } from "../object/index.ts";

/** The fields that map labels to values, such as `nodeSelector`. */
const SELECTOR = /selector$|^matchLabels$/i;
const STRUCTURE: ReadonlySet<string> = new Set(["matchLabels", "matchExpressions"]);

/** A message for each key without a value in a selector. */
export function* blankSelectorKeys(
  value: unknown,
  path: FieldPath = [],
): Iterable<{ readonly message: string; readonly path: FieldPath }> {
  if (Array.isArray(value)) for (const [at, item] of value.entries()) yield* blankSelectorKeys(item, [...path, at]);
  if (!isJsonObject(value)) return;
  for (const [key, child] of Object.entries(value)) {
    if (child !== null) yield* blankSelectorKeys(child, [...path, key]);
    else if (SELECTOR.test(String(path.at(-1))) && !STRUCTURE.has(key) && !SELECTOR.test(key)) {
      const message = `${formatPath(path)}: ${key} has no value, so the selector ignores it and may match everything: write "" for an empty value, or remove the key`;
      yield { message, path: [...path, key] };
    }
  }
}
