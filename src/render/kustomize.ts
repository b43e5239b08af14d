import { posix } from "node:path";
import { KeelsonError } from "../errors/index.ts";
import { type ManifestObject, readValues } from "../manifest/index.ts";
import { fieldOf } from "../object/index.ts";
import { kustomizationIn, type PackageFiles, pathInPackage } from "../source/index.ts";
import { contentOf, documentsOf, parseOutput } from "./output.ts";
import type { SecretValues } from "./secret-values.ts";
import type { Workspace } from "./workspace.ts";

/** What kustomize downloads or clones. */
const REMOTE = /^(?:[a-z][a-z0-9+.-]*:\/\/|git::|[\w.-]+@[\w.-]+[:/]|github\.com[:/])/i;
const PLUGINS = ["generators", "transformers", "validators"];
/** The fields of a kustomization that name files or folders. */
const PATH_FIELDS = [
  ...["resources", "bases", "components", "crds", "configurations", "patchesStrategicMerge", "patches", ...PLUGINS],
  ...["patches", "patchesJson6902", "replacements", "openapi"].map((field) => `${field}.path`),
  ...["configMapGenerator", "secretGenerator"].flatMap((field) => [`${field}.files`, `${field}.envs`, `${field}.env`]),
];
/** The same for the configuration of a built-in plugin. */
const PLUGIN_PATH_FIELDS = ["path", "paths", "files", "envs", "env", "targetFilePath", "replacements.path"];

/** Runs `kustomize build` on a folder of a package. */
export async function buildKustomization(
  { folder, tree, kustomize }: { readonly folder: string; readonly tree: PackageFiles; readonly kustomize: string },
  workspace: Workspace,
): Promise<readonly ManifestObject[]> {
  const file = kustomizationIn(tree, kustomize) ?? kustomize;
  requireLocal(tree, file);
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

/** kustomize has no offline mode, and follows `../` out of the package: every path is checked before it runs. */
function requireLocal(tree: PackageFiles, root: string): void {
  const seen = new Set<string>();
  const visit = (file: string, isPlugin: boolean): void => {
    if (seen.has(`${isPlugin} ${file}`)) return;
    seen.add(`${isPlugin} ${file}`);
    const kustomization = readValues(contentOf(tree, file), file);
    if (Object.keys(kustomization ?? {}).length === 0) throw rejected(file, "it is empty: restore it");
    if (valuesAt(kustomization, "helmCharts").length > 0)
      throw rejected(file, "helmCharts is not supported: use spec.chart with spec.patches");
    for (const field of PATH_FIELDS)
      for (const written of pathsAt(kustomization, field))
        follow({ file, field, written }, isPlugin || PLUGINS.includes(field));
  };
  const follow = (reference: Reference, isPlugin: boolean): void => {
    const { file, written } = reference;
    const isInline =
      !REMOTE.test(written) && documentsOf(written).some((value) => fieldOf(value, "kind") !== undefined);
    const path = isInline ? undefined : resolveReference(tree, reference);
    const nested = path === undefined ? undefined : kustomizationIn(tree, path);
    if (nested !== undefined) visit(nested, isPlugin);
    else if (isPlugin) requireLocalPlugin(file, path === undefined ? written : contentOf(tree, path));
  };
  visit(root, false);
}

/** A path in a field of a kustomization file. */
interface Reference {
  readonly file: string;
  readonly field: string;
  readonly written: string;
}

function resolveReference(tree: PackageFiles, { file, field, written }: Reference): string {
  const invalid = (why: string): KeelsonError =>
    rejected(file, `${field}: ${JSON.stringify(written.replace(/\/\/[^/]*@/, "//***@"))} ${why}`);
  if (REMOTE.test(written)) throw invalid("is remote: copy it into the package, for example with kustomize localize");
  const path = pathInPackage(written, posix.dirname(file));
  if (path === undefined) throw invalid("is not inside the package: copy it into the package's folder");
  if (!tree.has(path) && kustomizationIn(tree, path) === undefined)
    throw invalid("is neither a file nor a folder with a kustomization in the package");
  if (tree.get(path)?.size === 0 && !field.includes("Generator"))
    throw invalid("is empty: restore it, or remove it from the list");
  return path;
}

function requireLocalPlugin(file: string, configuration: string | Uint8Array): void {
  const documents = documentsOf(configuration);
  if (PLUGIN_PATH_FIELDS.some((field) => pathsAt(documents, field).some((path) => REMOTE.test(path))))
    throw rejected(file, "a generator or transformer names a file that is remote: copy it into the package");
}

function rejected(file: string, why: string): KeelsonError {
  return new KeelsonError("InvalidManifest", `${file}: ${why}`);
}

/** A generator's `files` may be written as `KEY=PATH`. */
function pathsAt(value: unknown, field: string): readonly string[] {
  const texts = valuesAt(value, field)
    .filter((each) => typeof each === "string" && each !== "")
    .map(String);
  return field.endsWith("files") ? texts.map(afterKey) : texts;
}

function afterKey(text: string): string {
  return text.slice(text.indexOf("=") + 1);
}

/** The values at a dotted path, through lists. Go's decoder ignores the case of field names. */
function valuesAt(value: unknown, field: string): readonly unknown[] {
  return field
    .toLowerCase()
    .split(".")
    .reduce<readonly unknown[]>(
      (values, step) =>
        values.flatMap((each) =>
          Object.entries(each ?? {}).flatMap(([key, part]) => (key.toLowerCase() === step ? part : [])),
        ),
      [value].flat(),
    );
}

/** kustomize's errors quote whole objects and generators. */
function collectSecrets(tree: PackageFiles, secrets: SecretValues): void {
  for (const [path, file] of tree) {
    const documents = documentsOf(file.read());
    const inline = pathsAt(documents, "patches.patch").flatMap((patch) => documentsOf(patch));
    for (const document of [...documents, ...inline]) secrets.addObject(document);
    const contents = ["files", "envs", "env"]
      .flatMap((field) => pathsAt(documents, `secretGenerator.${field}`))
      .map((name) => new TextDecoder().decode(tree.get(posix.join(posix.dirname(path), name))?.read()));
    const pairs = [...pathsAt(documents, "secretGenerator.literals"), ...contents.flatMap((text) => text.split("\n"))];
    secrets.addValues([contents, pairs.map(afterKey)], true);
  }
}
