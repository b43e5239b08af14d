import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { KeelsonError } from "../errors/index.ts";

const TEMPLATES = "templates/sriov";

/**
 * A folder that comes with the program: `path` in the first folder above it that has it, which is the package's root for
 * the bundle as for the sources. `from` is the URL of a module. undefined: the installation lacks it.
 */
function findBundled(path: string, from: string): string | undefined {
  let folder = dirname(fileURLToPath(from));
  for (;;) {
    const candidate = join(folder, path);
    if (existsSync(candidate)) return candidate;
    const above = dirname(folder);
    if (above === folder) return undefined;
    folder = above;
  }
}

/** The SR-IOV templates that come with the program. @throws KeelsonError Unreadable where the installation lacks them */
export function bundledTemplates(from: string = import.meta.url): string {
  const found = findBundled(TEMPLATES, from);
  if (found !== undefined) return found;
  const message = `${TEMPLATES} is not beside the program: name a folder of templates with --manifests`;
  throw new KeelsonError("Unreadable", message, { object: TEMPLATES });
}

/** A folder that the demo shows. @throws KeelsonError Unreadable where the installation lacks it */
export function bundledExamples(path: string): string {
  const found = findBundled(path, import.meta.url);
  if (found === undefined) throw new KeelsonError("Unreadable", `the folder ${path} is not beside the program`);
  return found;
}
