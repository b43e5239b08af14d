import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { ManifestObject } from "../../manifest/index.ts";

/** Shorter manifests save too little. Nearly all longer ones are CRDs. */
const MIN_CHARACTERS = 8_192;

/**
 * Replaces a long manifest's `body` by a getter for the same text, which it keeps compressed. The engine and several caches
 * hold the manifest and recognize it by identity, so a copy would free nothing.
 */
export function compressBody(manifest: ManifestObject): void {
  const body: unknown = Object.getOwnPropertyDescriptor(manifest, "body")?.value;
  if (typeof body !== "string" || body.length < MIN_CHARACTERS) return;
  // As a string, because zlib's result is a slice that keeps a larger buffer alive.
  const get = readerOf(deflateRawSync(body, { level: 1 }).toString("latin1"));
  Object.defineProperty(manifest, "body", { get, enumerable: true });
}

/** A function of its own, so that the getter's closure cannot hold the text. */
function readerOf(compressed: string): () => string {
  return () => inflateRawSync(Buffer.from(compressed, "latin1")).toString();
}
