// What identifies the files of a directory, wherever they are stored. `keelson wait` compares it with the daemon's.
import { contentDigest } from "../../manifest/index.ts";
import type { LoadedFile } from "./load-file.ts";
import { isTree } from "./package-tree.ts";

/**
 * The same for every role of the directory, and with or without the keys of its encrypted files.
 *
 * @param files in any order
 */
export function digestOfFiles(files: readonly (readonly [path: string, LoadedFile])[]): string {
  const lines = files
    .filter(([, file]) => !isTree(file) || file.isRendered)
    .map(([path, { digest, storedDigest = digest }]) => `${path}\0${storedDigest}\n`);
  return contentDigest(lines.sort().join(""));
}
