// What `lint` reads in the place of an encrypted value if it has no key.
import { contentDigest } from "../../manifest/index.ts";

/** A placeholder of the same type as the encrypted value. */
export function placeholderFor(ciphertext: string): unknown {
  const type = /type:(\w+)\]$/.exec(ciphertext)?.[1];
  if (type === "bool") return false;
  if (type === "int" || type === "float") return 1;
  // An encrypted string may be a value in a Secret's `data` or an object's name. Its placeholder must therefore be valid
  // both as base64 and as a name.
  return `encr${contentDigest(ciphertext).slice(0, 8)}`;
}

/** Whether a scalar may be a placeholder, or a text that was built from one. */
export function mayBePlaceholder(value: unknown): boolean {
  return value === false || value === 1 || /encr(?:ypted|[0-9a-f]{8})/.test(String(value));
}
