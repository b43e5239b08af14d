// Lists the resources of a folder that has no kustomization, as Flux does.

import { readdirSync } from "node:fs";
import { join, posix } from "node:path";
import { documentsOf } from "../../manifest/index.ts";
import { isJsonObject, type KubeObject } from "../../object/index.ts";
import type { FileRoot } from "../../operations/index.ts";
import { kustomizationIn, readKustomization } from "../../source/index.ts";
import { hasFluxKind, isInstallation } from "./own-objects.ts";
import { isIgnored } from "./source-ignore.ts";

/** What a scan leaves out. */
export interface Scanning {
  readonly root: FileRoot;
  /** Flux's source, for its ignore patterns. */
  readonly source: KubeObject | undefined;
  /** The real path of the add-on directory. */
  readonly addons: string;
}

/**
 * The YAML files below a folder, and the folders that have a kustomization. Those with nothing but Flux's own objects are
 * left out, so that the user can delete them.
 */
export function scan(folder: string, scanning: Scanning): readonly string[] {
  const { root, source, addons } = scanning;
  const entries = readdirSync(join(root.top, folder), { withFileTypes: true });
  return entries
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const path = posix.join(folder, entry.name);
      // An artifact has no links.
      if (entry.isFile())
        return /\.ya?ml$/.test(path) && !isIgnored(root, source, path) && !isOnlyFlux(path, scanning) ? path : [];
      if (!entry.isDirectory() || entry.name === ".git" || join(root.top, path) === addons) return [];
      const file = kustomizationIn(root, path);
      if (file === undefined || isIgnored(root, source, file)) return scan(path, scanning);
      return buildsOnlyFlux(file, scanning) ? [] : path;
    });
}

function isOnlyFlux(file: string, { root }: Scanning): boolean {
  const bytes = root.read(file);
  const documents = documentsOf(bytes);
  // A file that does not parse stays, so that the render reports it.
  if (documents.length === 0) return /^(?:\s|#.*|---)*$/.test(String(bytes));
  return documents.every((each) => hasFluxKind(each) || (isJsonObject(each) && isInstallation(each as KubeObject)));
}

function buildsOnlyFlux(file: string, scanning: Scanning): boolean {
  const { root } = scanning;
  const { files, resources, references, errors } = readKustomization(root, file);
  const generates = [...files.keys()].some(
    (each) => !resources.has(each) && /generator|helmCharts/i.test(String(root.read(each))),
  );
  const hasBases = references.some(({ field }) => field === "bases");
  return errors.length === 0 && !generates && !hasBases && [...resources].every((each) => isOnlyFlux(each, scanning));
}
