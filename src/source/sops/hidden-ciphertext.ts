import { CIPHERTEXT_ANNOTATION, fieldOf, leavesOf } from "../../object/index.ts";

/** Matches a whole encrypted value, but not a policy or manual that only mentions the prefix. */
const VALUE = /ENC\[AES256_GCM,data:[^,\s]*,iv:[^,\s]+,tag:/;
/**
 * Search strings for the SOPS marker in base64. The marker is split into two pieces, so that one still matches if a line
 * break falls inside the other. Each piece is encoded at all three base64 alignments.
 */
const ENCODED = ["ENC[AES256", "GCM,data:"].flatMap((text) =>
  [0, 1, 2].map((offset) => btoa("   ".slice(0, offset) + text).slice([0, 2, 3][offset], -4)),
);

/** Whether a text may have ciphertext in base64. Rules out nearly every file without parsing it. */
export function mayHaveEncodedCiphertext(text: Buffer | string): boolean {
  return ENCODED.some((part) => text.includes(part));
}

/** Whether an object is meant to reach the cluster encrypted. */
export function allowsCiphertext(object: unknown): boolean {
  return fieldOf(fieldOf(fieldOf(object, "metadata"), "annotations"), CIPHERTEXT_ANNOTATION) === "allowed";
}

/** An error message if any field of the object contains ciphertext, even as a substring or in base64; otherwise undefined. */
export function describeCiphertext(object: unknown): string | undefined {
  if (allowsCiphertext(object)) return undefined;
  const items = fieldOf(object, "items");
  if (Array.isArray(items) && String(fieldOf(object, "kind")).endsWith("List"))
    return items.map(describeCiphertext).find((each) => each !== undefined);
  const hasCiphertext = (text: string): boolean =>
    VALUE.test(text) || (mayHaveEncodedCiphertext(text) && VALUE.test(Buffer.from(text, "base64").toString()));
  const found = leavesOf(object).find(({ value }) => typeof value === "string" && hasCiphertext(value));
  if (found === undefined) return undefined;
  const name = `${fieldOf(object, "kind")} ${fieldOf(fieldOf(object, "metadata"), "name")}`;
  return `${name} has ciphertext in ${found.keys.join(".")}, which Keelson cannot decrypt there: encrypt the manifest or a values file instead, or annotate the object with ${CIPHERTEXT_ANNOTATION}: allowed`;
}
