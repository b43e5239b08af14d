import { posix } from "node:path";
import { documentsOf, type ManifestObject } from "../manifest/index.ts";
import { kustomizationFiles, kustomizationIn, type PackageFiles, pathsAt } from "../source/index.ts";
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
  // `kustomizationFiles` throws if a path leaves the package. kustomize itself would follow such a path.
  for (const path of kustomizationFiles(tree, file).keys()) {
    const bytes = tree.get(path)?.read();
    if (bytes !== undefined) rejectMergeConflict(path, bytes);
  }
  await workspace.copy(tree);
  try {
    return await parseOutput(
      await workspace.run("kustomize", ["build", `./package/${posix.dirname(file)}`]),
      `${folder}/${file}`,
    );
  } catch (error) {
    collectSecrets(tree, workspace.secrets);
    throw error;
  }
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
