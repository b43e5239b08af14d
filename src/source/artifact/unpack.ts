import { posix } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import { isAborted, isKeelsonError, messageOf } from "../../errors/index.ts";
import { type Content, FileTree, fileSystemOf, type Member, quote, TREE_ROOT } from "./file-tree.ts";
import { describeArtifact, invalid, type Layer, LIMITS, tooLarge } from "./manifest.ts";
import type { Pulled } from "./puller.ts";
import { altered, digestOfContent } from "./registry.ts";
import { requireAddons } from "./require-addons.ts";
import { ScratchFile } from "./scratch-file.ts";
import type { Signature } from "./signature.ts";
import { damaged, type TarEntry, tarEntries } from "./tar.ts";

/** An artifact as it was downloaded, before unpacking. */
export interface Downloaded {
  readonly manifest: Buffer;
  readonly signature: Signature | undefined;
  /** Contains the concatenated layers, starting at {@link offset}. */
  readonly file: ScratchFile;
  readonly offset: number;
}

/** An artifact whose files can be read. */
export interface Unpacked extends Pulled {
  readonly signature: Signature | undefined;
}

const ADVICE = { onPackage: "push the directory of all add-ons", onEmpty: "check the path that was pushed" };

/**
 * Verifies the digest of each layer, and unpacks all layers into a single unlinked temporary file in one of `folders`.
 *
 * @throws KeelsonError InvalidArtifact if the content cannot be used
 */
export async function unpack(
  downloaded: Downloaded,
  folders: readonly string[],
  signal: AbortSignal,
): Promise<Unpacked> {
  const { manifest, signature, file } = downloaded;
  const { artifact, layers } = describeArtifact(manifest, digestOfContent(manifest));
  const output = ScratchFile.anonymous(folders);
  try {
    const unpacker = new Unpacker(output);
    let { offset } = downloaded;
    for (const layer of layers) {
      if (file.digest(offset, layer.size) !== layer.digest) throw altered(layer.digest);
      await unpacker.add(layer, file.chunks(offset, layer.size), signal);
      offset += layer.size;
    }
    const { tree } = unpacker;
    tree.requireLinksInside();
    requireAddons(
      fileSystemOf(() => tree),
      ADVICE,
    );
    return { artifact, signature, tree, close: () => output.close() };
  } catch (error) {
    output.close();
    throw error;
  }
}

class Unpacker {
  readonly tree: FileTree = new FileTree();
  readonly #output: ScratchFile;
  #bytes = 0;

  constructor(output: ScratchFile) {
    this.#output = output;
  }

  async add(layer: Layer, chunks: Iterable<Buffer>, signal: AbortSignal): Promise<void> {
    const output = this.#output;
    const start = output.length;
    const write = async (content: AsyncIterable<Buffer> | Iterable<Buffer>): Promise<void> => {
      for await (const chunk of content) {
        this.#count(chunk.length);
        output.append(chunk);
      }
    };
    if (layer.kind === "file") {
      await write(chunks);
      return this.tree.add(layer.path, { kind: "file", content: contentIn(output, start, layer.size) });
    }
    // Save any error from `write`, because `pipeline` would report only that the gunzip stream was aborted.
    let failure: unknown;
    const last = (content: AsyncIterable<Buffer>): Promise<void> =>
      write(content).catch((error: unknown) => {
        failure = error;
        throw error;
      });
    await pipeline(chunks, createGunzip({ chunkSize: 128 * 1024 }), last, { signal }).catch((error: unknown) => {
      if (isKeelsonError(failure)) throw failure;
      throw isAborted(error) || isKeelsonError(error) ? error : damaged(messageOf(error));
    });
    for (const entry of tarEntries((at, length) => output.read(start + at, length), output.length - start))
      this.tree.add(below(layer.folder, entry.path), this.#memberOf(entry, start, layer.folder));
  }

  #memberOf({ kind, path, target, offset, size }: TarEntry, start: number, folder: string): Member {
    if (kind === "file") return { kind, content: contentIn(this.#output, start + offset, size) };
    if (kind === "directory") return { kind };
    if (kind === "link") return { kind, target };
    if (kind === "other") throw invalid(`${quote(path)} is a device, a FIFO or a sparse file: remove it`);
    const linked = target.startsWith("/") ? undefined : this.tree.find(`${TREE_ROOT}/${below(folder, target)}`);
    if (linked?.kind !== "file")
      throw invalid(`the link ${quote(path)} leaves the folder: replace it by a copy of its target`);
    // This entry is a hard link. It takes no extra space, but it is read and parsed like a copy of its target. So count the
    // target's size towards the size limit once more.
    this.#count(linked.content.size);
    return { kind: "file", content: linked.content };
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > LIMITS.unpackedMiB << 20) throw tooLarge();
  }
}

function contentIn(file: ScratchFile, offset: number, size: number): Content {
  return { size, digest: file.digest(offset, size), read: (limit) => file.read(offset, Math.min(size, limit)) };
}

/** Converts a path in the archive to a path relative to `folder`, the folder that was pushed. */
function below(folder: string, path: string): string {
  const prefix = posix.join(folder || ".", "/");
  if (prefix === "./") return path;
  const plain = path.replace(/^\.\//, "");
  return `${plain}/`.startsWith(prefix) ? plain.slice(prefix.length) : `../${plain}`;
}
