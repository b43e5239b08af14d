import { isMaskAnnotation, type KubeObject, maskedValuesOf, maskText, parseJson } from "../object/index.ts";
import type { DesiredSet } from "./desired.ts";

/** A shorter value, such as a user name or a port, is likely to occur in messages that have nothing to do with it. */
const MIN_LENGTH = 8;
const MAX_REMEMBERED = 1_000;

/**
 * A function that masks the decrypted values of a set's Secrets in a text. The status of any object may repeat a Secret that
 * it refers to.
 */
export function secretsMaskOf({ objects }: Pick<DesiredSet, "objects">): (text: string) => string {
  let values: readonly string[] | undefined;
  // Thousands of objects report the same few messages.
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
