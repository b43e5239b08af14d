import { existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";

/** The top of the Git working tree that contains `path`, if any. In a checkout, it stands for the commit. */
export function workingTreeOf(path: string): string | undefined {
  if (!existsSync(path)) return undefined;
  for (let folder = realpathSync(path); ; folder = dirname(folder)) {
    if (existsSync(join(folder, ".git"))) return folder;
    if (folder === dirname(folder)) return undefined;
  }
}
