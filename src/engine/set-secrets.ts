import { isMaskAnnotation, type KubeObject, maskedValuesOf, maskText, parseJson } from "../object/index.ts";
import type { DesiredSet } from "./desired.ts";

/** Minimum length of a masked value. Shorter values, such as user names or ports, often occur in unrelated messages. */
const MIN_LENGTH = 8;
const MAX_REMEMBERED = 1_000;

/**
 * Returns a function that masks the decrypted values of a set's Secrets in a text. Any object's status may quote a value
 * from a Secret that the object refers to.
 */
export function secretsMaskOf({ objects }: Pick<DesiredSet, "objects">): (text: string) => string {
  let values: readonly string[] | undefined;
  // Cache the results, because thousands of objects report the same few messages.
  const known = new Map<string, string>();
  return (text) => {
    values ??= [...objects.values()]
      .filter(({ manifest }) => manifest.kind === "Secret" && Object.keys(manifest.annotations).some(isMaskAnnotation))
      .flatMap(({ manifest: { body } }) => {
        const { type: _, ...secret } = parseJson(body) as KubeObject;
        return maskedValuesOf(secret as KubeObject);
      })
      .filter(({ length }) => length >= MIN_LENGTH);
    if (known.size >= MAX_REMEMBERED) known.clear();
    const masked = known.get(text) ?? maskText(text, values);
    known.set(text, masked);
    return masked;
  };
}
