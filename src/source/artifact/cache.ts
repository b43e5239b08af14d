import { randomUUID } from "node:crypto";
import { readdirSync, renameSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import * as v from "valibot";
import { ScratchFile } from "./scratch-file.ts";
import type { Downloaded } from "./unpack.ts";

// The cache is one file: the length of a JSON header (4 bytes), the header, and the layers. Nothing in it is trusted:
// the signature and every digest are verified again when it is used.

const MAX_HEADER_BYTES = 16 << 20;

/** Replaces the cache file atomically. @throws if the file cannot be written */
export function saveCache(path: string, reference: string, { manifest, signature, file, offset }: Downloaded): void {
  const [folder, partial] = [dirname(path), `${basename(path)}.partial-`];
  for (const name of readdirSync(folder)) if (name.startsWith(partial)) rmSync(join(folder, name), { force: true });
  const header = Buffer.from(JSON.stringify({ reference, manifest: manifest.toString("base64"), signature }));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(header.length);
  const copy = new ScratchFile(join(folder, partial + randomUUID()), "wx+");
  try {
    copy.append(Buffer.concat([length, header]));
    for (const chunk of file.chunks(offset, file.length - offset)) copy.append(chunk);
    renameSync(copy.path, path);
  } finally {
    copy.close();
    rmSync(copy.path, { force: true });
  }
}

/**
 * Opens the cache. Returns undefined if it is missing, damaged, or was written for another artifact reference. The caller
 * closes the file.
 */
export function openCache(path: string, reference: string): Downloaded | undefined {
  const schema = v.object({
    reference: v.literal(reference),
    manifest: v.string(),
    signature: v.optional(
      v.object({ format: v.picklist(["simple", "bundle"]), payload: v.string(), signature: v.string() }),
    ),
  });
  let file: ScratchFile | undefined;
  try {
    file = new ScratchFile(path, "r");
    const length = Math.min(file.read(0, 4).readUInt32BE(), MAX_HEADER_BYTES);
    const { manifest, signature } = v.parse(schema, JSON.parse(file.read(4, length).toString()));
    return { manifest: Buffer.from(manifest, "base64"), signature, file, offset: 4 + length };
  } catch {
    file?.close();
    return undefined;
  }
}
