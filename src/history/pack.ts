import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import { KeelsonError, messageOf } from "../errors/index.ts";
import type { ManifestObject } from "../manifest/index.ts";
import { compareText, type Digest, gunzipOptions, sha256 } from "../object/index.ts";

/**
 * Maximum size of the value in one Secret. Even in base64 and with metadata and managedFields, this stays well below the
 * API server's limit of 1 MiB of data and etcd's limit of 1.5 MiB per request.
 */
export const CHUNK_BYTES: number = 700 * 1024;

/**
 * Maximum uncompressed size of one pack (a group of manifests that are compressed together). This bounds the memory needed
 * to read or write a revision.
 */
const PACK_CHARACTERS = 4 << 20;

/** Maximum decompressed size, in case another client has planted a Secret with a decompression bomb. */
const MAX_TEXT_BYTES = 256 << 20;

const NEWLINE = 0x0a;

const compress = promisify(gzip);
const decompress = promisify(gunzip);

/** The JSON text (body) of each object, keyed by its content digest. */
export type Bodies = ReadonlyMap<Digest, string>;

/** A compressed text, split into chunks that each fit into a Secret. */
export interface Pack {
  /** The first 20 hexadecimal digits of the text's SHA-256, so equal content gets the same name. */
  readonly name: string;
  readonly chunks: readonly Buffer[];
}

/** Compresses a text without blocking the event loop. */
export function packText(text: string): Promise<Pack> {
  return packBytes(Buffer.from(text));
}

/**
 * Compresses lines like {@link packText}, but without joining them into one string. The joined string would need twice the
 * memory if it contained even one character outside Latin-1.
 */
export function packLines(lines: readonly string[]): Promise<Pack> {
  const bytes = Buffer.alloc(lines.reduce((sum, line) => sum + Buffer.byteLength(line) + 1, 0));
  let end = 0;
  for (const line of lines) end = bytes.writeUInt8(NEWLINE, end + bytes.write(line, end));
  return packBytes(bytes);
}

async function packBytes(bytes: Buffer): Promise<Pack> {
  const compressed = await compress(bytes, { level: 6 });
  const chunks: Buffer[] = [];
  for (let at = 0; at < compressed.length; at += CHUNK_BYTES) chunks.push(compressed.subarray(at, at + CHUNK_BYTES));
  return { name: packName(bytes), chunks };
}

/**
 * The inverse of {@link packText}.
 *
 * @throws KeelsonError Unreadable if a chunk is damaged or belongs to another pack
 */
export async function unpackText(pack: Pack): Promise<string> {
  return (await unpackBytes(pack)).toString();
}

/**
 * The inverse of {@link packLines}. Each line is a separate string, so keeping one does not keep the rest in memory.
 * Throws like {@link unpackText}.
 */
export async function unpackLines(pack: Pack): Promise<readonly string[]> {
  const bytes = await unpackBytes(pack);
  const lines: string[] = [];
  for (let start = 0; start < bytes.length; ) {
    const found = bytes.indexOf(NEWLINE, start);
    const end = found < 0 ? bytes.length : found;
    lines.push(bytes.toString("utf8", start, end));
    start = end + 1;
  }
  return lines;
}

async function unpackBytes({ name, chunks }: Pack): Promise<Buffer> {
  const compressed = Buffer.concat(chunks);
  const bytes = await decompress(compressed, gunzipOptions(compressed, MAX_TEXT_BYTES)).catch((cause: unknown) => {
    throw new KeelsonError("Unreadable", `${name}: damaged: ${messageOf(cause)}`, { cause });
  });
  if (packName(bytes) !== name) throw new KeelsonError("Unreadable", `${name}: its content does not match its digest`);
  return bytes;
}

function packName(bytes: Buffer): string {
  return sha256(bytes).slice(0, 20);
}

/**
 * Splits the objects' JSON texts into groups of at most `PACK_CHARACTERS`, each to be compressed separately. Sorts the
 * texts, so that the same objects always give the same groups, and similar objects are compressed next to each other.
 */
export function groupBodies(bodies: Bodies): readonly Bodies[] {
  const groups: Map<Digest, string>[] = [];
  let room = 0;
  for (const [digest, body] of [...bodies].sort(
    ([a, first], [b, second]) => compareText(first, second) || compareText(a, b),
  )) {
    let group = groups.at(-1);
    if (group === undefined || room < body.length) {
      group = new Map();
      groups.push(group);
      room = PACK_CHARACTERS;
    }
    group.set(digest, body);
    room -= body.length;
  }
  return groups;
}

/** Writes one line for each body: its digest, a space, and the body as single-line JSON. */
export function writeBodies(bodies: Bodies): string {
  return [...bodies].map(([digest, body]) => `${digest} ${body}\n`).join("");
}

/** The inverse of {@link writeBodies}. Returns only the bodies for which `isWanted` is true. */
export function readBodies(lines: readonly string[], isWanted: (digest: Digest) => boolean): Bodies {
  const bodies = new Map<Digest, string>();
  for (const line of lines) {
    const blank = line.indexOf(" ");
    const digest = line.slice(0, blank);
    if (blank > 0 && isWanted(digest)) bodies.set(digest, line.slice(blank + 1));
  }
  return bodies;
}

/**
 * Returns the key under which a second copy of an object's JSON is stored. Unlike the first copy, it includes the fields
 * listed in `keelson.dev/ignore-fields`, which are set only when the object is created. Older Keelson releases ignore the
 * second copy.
 */
export function initialOf(digest: Digest): Digest {
  return `${digest}+initial`;
}

/**
 * Returns the text to store under an object's digest: the object's JSON. If the object has ignored fields, a second line
 * follows, with a copy of the JSON that includes those fields (see {@link initialOf}).
 */
export function storedBody({ digest, body, initial }: ManifestObject): string {
  return initial === undefined ? body : `${body}\n${initialOf(digest)} ${initial}`;
}
