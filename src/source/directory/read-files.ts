import { FileError, nodeFileSystem } from "./file-system.ts";
import { scanDirectory } from "./scan.ts";

/** A manifest file as it stands on disk. */
export interface ManifestFile {
  /** Relative to the root, with `/`. */
  readonly path: string;
  readonly text: string;
}

/** No manifest is longer: it would fit into no object of the cluster. */
const LIMIT = 16 * 1024 * 1024;

/**
 * Every manifest file below a directory, by path.
 *
 * @throws FileError where it, or one of them, cannot be read, and where there is none: nobody means to hand on nothing
 */
export function readManifestFiles(root: string): readonly ManifestFile[] {
  const { files, state } = scanDirectory(nodeFileSystem, root);
  if (state.kind === "missing") throw new FileError(state.error, `${root}: ${state.message}`);
  if (files.size === 0) throw new FileError("ENOENT", `${root}: there is no manifest in it (.yaml, .yml, .json)`);
  return [...files.values()]
    .map((file) => {
      const { bytes } = nodeFileSystem.read(file.kind === "file" ? file.readPath : `${root}/${file.path}`, LIMIT);
      return { path: file.path, text: new TextDecoder().decode(bytes) };
    })
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}
