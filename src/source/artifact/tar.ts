import { invalid } from "./manifest.ts";

/** A file, folder or link of a tar file. */
export interface TarEntry {
  readonly kind: "file" | "directory" | "link" | "hard link" | "other";
  /** The path as stored in the archive, not normalised. */
  readonly path: string;
  /** The link's target. */
  readonly target: string;
  /** The offset of the entry's content in the tar file. */
  readonly offset: number;
  readonly size: number;
}

/** Reads a part of a tar file. The result is shorter if the file ends first. */
export type ReadAt = (offset: number, length: number) => Buffer;

const BLOCK = 512;
const MAX_EXTENSION_BYTES = 1 << 20;
const KINDS: Readonly<Record<string, TarEntry["kind"]>> = {
  "": "file",
  "0": "file",
  "7": "file",
  "1": "hard link",
  "2": "link",
  "5": "directory",
};

/**
 * Lists a tar file of `length` bytes in the ustar, PAX or GNU format. It reads only headers, and extracts nothing.
 *
 * @throws KeelsonError InvalidArtifact if the file is damaged or truncated, even if it ends exactly between two entries
 */
export function* tarEntries(read: ReadAt, length: number): Generator<TarEntry, void> {
  let extended: ReadonlyMap<string, string> = new Map();
  for (let at = 0; ; ) {
    const header = headerAt(read, at, length);
    if (header === undefined) return;
    const { type, entry } = header;
    at = entry.offset + Math.ceil(entry.size / BLOCK) * BLOCK;
    if (["x", "g", "L", "K"].includes(type)) {
      if (entry.size > MAX_EXTENSION_BYTES) throw damaged("an extended header is too large");
      extended = new Map([...extended, ...extensionsIn(type, read(entry.offset, entry.size))]);
      continue;
    }
    if (Number(extended.get("size") ?? entry.size) !== entry.size) throw damaged("an entry has two sizes");
    const { path = entry.path, linkpath: target = entry.target } = Object.fromEntries(extended);
    yield { ...entry, path, target, kind: extended.has("sparse") ? "other" : entry.kind };
    extended = new Map();
  }
}

/** Parses the header block at offset `at`. Returns undefined for the block of zeros that ends the file. */
function headerAt(
  read: ReadAt,
  at: number,
  length: number,
): { readonly type: string; readonly entry: TarEntry } | undefined {
  if (at + BLOCK > length) throw damaged("it is cut off");
  const header = read(at, BLOCK);
  if (header.every((byte) => byte === 0)) return undefined;
  if (numberIn(header, 148, 8) !== checksumOf(header)) throw damaged("a header has a wrong checksum");
  const type = textIn(header, 156, 1);
  const kind = KINDS[type] ?? "other";
  const [offset, size] = [at + BLOCK, kind === "file" || kind === "other" ? numberIn(header, 124, 12) : 0];
  if (offset + size > length) throw damaged("it is cut off");
  const prefix = textIn(header, 257, 6) === "ustar" ? textIn(header, 345, 155) : "";
  const path = `${prefix && `${prefix}/`}${textIn(header, 0, 100)}`;
  return { type, entry: { kind, path, target: textIn(header, 157, 100), offset, size } };
}

/** The attributes that a GNU or PAX header sets for the next entry. */
function extensionsIn(type: string, content: Buffer): readonly (readonly [string, string])[] {
  if (type === "g") return [];
  if (type !== "x") return [[type === "L" ? "path" : "linkpath", textIn(content, 0, content.length)]];
  const found: [string, string][] = [];
  for (let at = 0; at < content.length; ) {
    const end = at + Number(/^\d+(?= )/.exec(content.toString("latin1", at, at + 12))?.[0]);
    const [, key, value = ""] = /^\d+ ([^=]+)=(.*)\n$/s.exec(end > at ? content.toString("utf8", at, end) : "") ?? [];
    if (key === undefined || end > content.length) throw damaged("an extended header is malformed");
    if (key.startsWith("GNU.sparse.")) found.push(["sparse", value]);
    if (["path", "linkpath", "size"].includes(key)) found.push([key, value]);
    at = end;
  }
  return found;
}

function textIn(bytes: Buffer, from: number, length: number): string {
  return bytes.toString("utf8", from, from + length).split("\0", 1)[0] ?? "";
}

function numberIn(header: Buffer, from: number, length: number): number {
  const digits = textIn(header, from, length).trim();
  if (!/^[0-7]*$/.test(digits)) throw damaged("it is not a tar file");
  return Number.parseInt(digits || "0", 8);
}

/** Computes a header's checksum. The bytes of the checksum field itself count as spaces. */
function checksumOf(header: Buffer): number {
  return header.reduce((sum, byte, at) => sum + (at >= 148 && at < 156 ? 32 : byte), 0);
}

/** The error for a layer that cannot be unpacked. */
export function damaged(why: string): Error {
  return invalid(`a layer is damaged (${why}): push the directory again`);
}
