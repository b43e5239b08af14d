import { FileTree, fileSystemOf, type Member, quote } from "../artifact/file-tree.ts";
import { invalid, LIMITS, tooLarge, tooManyEntries } from "../artifact/manifest.ts";
import { requireAddons } from "../artifact/require-addons.ts";
import type { ScratchFile } from "../artifact/scratch-file.ts";
import type { Workspace } from "./workspace.ts";

/** A file, link or submodule of a commit. */
interface Entry {
  readonly mode: string;
  readonly id: string;
  readonly size: number;
  /** Relative to the top of the repository. */
  readonly path: string;
}

const [LINK, SUBMODULE] = ["120000", "160000"];
const LFS_POINTER = /^version https:\/\/git-lfs\.github\.com\/spec\/v1\r?\n/;
/** Git LFS takes no larger file for a pointer. */
const MAX_POINTER_BYTES = 1024;
const MAX_LINK_BYTES = 4096;

/**
 * Copies the blobs of a commit's folder to `output`. Nothing is checked out, so `.gitattributes` has no effect.
 *
 * @throws KeelsonError InvalidArtifact if the folder is missing, incomplete, too large, or not an add-on directory
 */
export async function readFolder(
  workspace: Workspace,
  { commit, folder }: { readonly commit: string; readonly folder: string },
  output: ScratchFile,
): Promise<FileTree> {
  const all = await listEntries(workspace, commit);
  const prefix = folder === "" ? "" : `${folder}/`;
  const above = all.find(({ path }) => prefix.startsWith(`${path}/`));
  if (above !== undefined)
    throw invalid(`${quote(above.path)} is ${kindOf(above)}: name a folder of the repository after the //`);
  const entries = all.filter(({ path }) => path.startsWith(prefix));
  if (entries.length === 0 && folder !== "")
    throw invalid(`it has no folder ${quote(folder)}: restore the folder, or correct the path after the //`);
  if (entries.length > LIMITS.entries) throw tooManyEntries();
  if (entries.reduce((sum, { size }) => sum + size, 0) > LIMITS.unpackedMiB << 20) throw tooLarge();
  const submodule = entries.find(({ mode }) => mode === SUBMODULE);
  if (submodule !== undefined)
    throw invalid(`${quote(submodule.path)} is a submodule, which is not fetched: commit its files instead`);
  const tree = new FileTree();
  for (const [{ path }, member] of await copyBlobs(workspace, entries, output)) {
    if (isLfsPointer(member))
      throw invalid(`${quote(path)} is a Git LFS pointer, whose content is not fetched: commit the file without LFS`);
    tree.add(path.slice(prefix.length), member);
  }
  tree.requireLinksInside();
  const advice = "name the directory of all add-ons after the //";
  requireAddons(
    fileSystemOf(() => tree),
    { onPackage: advice, onEmpty: advice },
  );
  return tree;
}

async function listEntries(workspace: Workspace, commit: string): Promise<readonly Entry[]> {
  const listing = await workspace.git(["ls-tree", "-r", "-l", "-z", "--full-tree", commit]);
  return [...listing.toString().matchAll(/(\d+) \w+ (\w+) +(\S+)\t([^\0]*)\0/g)].map(
    ([, mode = "", id = "", size, path = ""]) => ({ mode, id, size: Number(size) || 0, path }),
  );
}

function kindOf({ mode }: Entry): string {
  return mode === SUBMODULE ? "a submodule" : mode === LINK ? "a link" : "a file";
}

async function copyBlobs(
  workspace: Workspace,
  entries: readonly Entry[],
  output: ScratchFile,
): Promise<ReadonlyMap<Entry, Member>> {
  let end = output.length;
  const input = [entries.map(({ id }) => `${id}\n`).join("")];
  await workspace.git(["cat-file", "--batch", "--buffer"], { input, onOutput: (chunk) => output.append(chunk) });
  const members = new Map<Entry, Member>();
  for (const entry of entries) {
    const { id, size, mode } = entry;
    const header = `${id} blob ${size}\n`;
    if (output.read(end, header.length).toString() !== header) throw invalid(`${quote(entry.path)} is damaged`);
    const offset = end + header.length;
    const read = (limit: number): Buffer => output.read(offset, Math.min(size, limit));
    const content = { size, digest: id, read };
    members.set(
      entry,
      mode === LINK ? { kind: "link", target: read(MAX_LINK_BYTES).toString() } : { kind: "file", content },
    );
    end = offset + size + 1;
  }
  return members;
}

function isLfsPointer(member: Member): boolean {
  if (member.kind !== "file" || member.content.size > MAX_POINTER_BYTES) return false;
  return LFS_POINTER.test(Buffer.from(member.content.read(MAX_POINTER_BYTES)).toString());
}
