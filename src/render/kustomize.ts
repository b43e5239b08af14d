import { posix } from "node:path";
import { documentsOf, type ManifestObject } from "../manifest/index.ts";
import { isSharedPath, kustomizationIn, type PackageFiles, pathsAt, readKustomization } from "../source/index.ts";
import { rejectMergeConflict } from "./leftovers.ts";
import { parseOutput } from "./output.ts";
import type { SecretValues } from "./secret-values.ts";
import type { Workspace } from "./workspace.ts";

/** Runs `kustomize build` on a folder of a package. */
export async function buildKustomization(
  { folder, tree, kustomize }: { readonly folder: string; readonly tree: PackageFiles; readonly kustomize: string },
  workspace: Workspace,
): Promise<readonly ManifestObject[]> {
  const file = kustomizationIn(tree, kustomize) ?? kustomize;
  const { files, leavesFolder, errors } = readKustomization(tree, file);
  // kustomize itself would follow a path that is remote or leaves the source.
  if (errors[0] !== undefined) throw errors[0];
  for (const path of files.keys()) {
    const bytes = tree.get(path)?.read();
    if (bytes !== undefined) rejectMergeConflict(path, bytes);
  }
  const place = placeInWorkspace(folder, tree);
  await workspace.copy(new Map([...tree].map(([path, content]) => [posix.join(place, path), content])));
  const flags = leavesFolder ? ["--load-restrictor", "LoadRestrictionsNone"] : [];
  try {
    return await parseOutput(
      await workspace.run("kustomize", ["build", `./package/${posix.join(place, posix.dirname(file))}`, ...flags]),
      `${folder}/${file}`,
    );
  } catch (error) {
    collectSecrets(tree, workspace.secrets);
    throw error;
  }
}

/**
 * The package's folder in the workspace's copy. With shared files, the copy has the layout of the source, below enough
 * folders for the path that climbs highest.
 */
function placeInWorkspace(folder: string, tree: PackageFiles): string {
  const levels = [...tree.keys()].filter(isSharedPath).map((path) => path.split("/").lastIndexOf("..") + 1);
  if (levels.length === 0) return ".";
  return ".source/".repeat(Math.max(0, Math.max(...levels) - folder.split("/").length)) + folder;
}

/** Collects the package's Secret values for masking, because kustomize's errors quote whole objects and generators. */
function collectSecrets(tree: PackageFiles, secrets: SecretValues): void {
  for (const [path, file] of tree) {
    const documents = documentsOf(file.read());
    const inline = pathsAt(documents, "patches.patch").flatMap((patch) => documentsOf(patch));
    for (const document of [...documents, ...inline]) secrets.addObject(document);
    const contents = ["files", "envs", "env"]
      .flatMap((field) => pathsAt(documents, `secretGenerator.${field}`))
      .map((name) => new TextDecoder().decode(tree.get(posix.join(posix.dirname(path), name))?.read()));
    const pairs = [...pathsAt(documents, "secretGenerator.literals"), ...contents.flatMap((text) => text.split("\n"))];
    secrets.addValues([contents, pairs.map((pair) => pair.slice(pair.indexOf("=") + 1))], true);
  }
}
