import { posix } from "node:path";
import { KeelsonError } from "../../errors/index.ts";
import { readDocuments, readValues } from "../../manifest/index.ts";
import { fieldOf } from "../../object/index.ts";
import type { PackageFiles } from "../directory/package-tree.ts";
import { kustomizationIn, pathInPackage } from "./named-paths.ts";

/** Paths that kustomize would download or clone. */
const REMOTE = /^(?:[a-z][a-z0-9+.-]*:\/\/|git::|[\w.-]+@[\w.-]+[:/]|github\.com[:/])/i;
const PLUGINS = ["generators", "transformers", "validators"];
/** The fields of a kustomization that name files or folders. */
const PATH_FIELDS = [
  ...["resources", "bases", "components", "crds", "configurations", "patchesStrategicMerge", "patches", ...PLUGINS],
  ...["patches", "patchesJson6902", "replacements", "openapi"].map((field) => `${field}.path`),
  ...["configMapGenerator", "secretGenerator"].flatMap((field) => [`${field}.files`, `${field}.envs`, `${field}.env`]),
];
/** The fields of a built-in plugin's configuration that name files. */
const PLUGIN_PATH_FIELDS = ["path", "paths", "files", "envs", "env", "targetFilePath", "replacements.path"];

/** How kustomize reads a file: parsed as YAML, or as raw text, which is how generators read their files. */
export type Reading = "yaml" | "text";

/**
 * The files that kustomize reads for a kustomization file. Every path is checked before kustomize runs, because kustomize
 * itself would download remote paths and follow `../` out of the package.
 *
 * @throws KeelsonError for a path that is remote, missing, empty or outside the package
 */
export function kustomizationFiles(tree: PackageFiles, root: string): ReadonlyMap<string, Reading> {
  const files = new Map<string, Reading>();
  const seen = new Set<string>();
  const add = (path: string, reading: Reading): void =>
    void files.set(path, files.get(path) === "text" ? "text" : reading);
  const visit = (file: string, isPlugin: boolean): void => {
    if (seen.has(`${isPlugin} ${file}`)) return;
    seen.add(`${isPlugin} ${file}`);
    add(file, "yaml");
    const kustomization = readValues(tree.get(file)?.derive(copyOf) ?? "", file);
    if (Object.keys(kustomization ?? {}).length === 0) throw rejected(file, "it is empty: restore it");
    if (valuesAt(kustomization, "helmCharts").length > 0)
      throw rejected(file, "helmCharts is not supported: use spec.chart with spec.patches");
    for (const field of PATH_FIELDS)
      for (const written of pathsAt(kustomization, field))
        follow({ file, field, written }, isPlugin || PLUGINS.includes(field));
  };
  const follow = (reference: Reference, isPlugin: boolean): void => {
    const { written } = reference;
    const isInline = !REMOTE.test(written) && valuesIn(written).some((value) => fieldOf(value, "kind") !== undefined);
    const path = isInline ? undefined : resolveReference(tree, reference);
    const nested = path === undefined ? undefined : kustomizationIn(tree, path);
    if (nested === undefined) read(reference, path, isPlugin);
    else visit(nested, isPlugin);
  };
  const read = ({ file, field, written }: Reference, path: string | undefined, isPlugin: boolean): void => {
    if (path !== undefined) add(path, field.includes("Generator") ? "text" : "yaml");
    // A kustomize plugin's configuration may refer to files. Those paths are relative to whichever kustomization uses the
    // plugin, so they cannot be resolved here. To be safe, assume that kustomize reads every file of the package.
    if (isPlugin && namesFiles(file, path === undefined ? written : (tree.get(path)?.derive(copyOf) ?? "")))
      for (const each of tree.keys()) add(each, "text");
  };
  visit(root, false);
  return files;
}

function namesFiles(file: string, configuration: string | Uint8Array): boolean {
  const paths = PLUGIN_PATH_FIELDS.flatMap((field) => pathsAt(valuesIn(configuration), field));
  if (paths.some((path) => REMOTE.test(path)))
    throw rejected(file, "a generator or transformer names a file that is remote: copy it into the package");
  return paths.length > 0;
}

function copyOf(bytes: Uint8Array): Uint8Array {
  return Uint8Array.from(bytes);
}

function valuesIn(source: string | Uint8Array): readonly unknown[] {
  return [...readDocuments(source)].map((document) => fieldOf(document, "value"));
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

function rejected(file: string, why: string): KeelsonError {
  return new KeelsonError("InvalidManifest", `${file}: ${why}`);
}

/**
 * The file paths in a kustomization field such as `secretGenerator.files`. For a generator's `KEY=PATH` entry, returns only
 * the path.
 */
export function pathsAt(value: unknown, field: string): readonly string[] {
  const texts = valuesAt(value, field)
    .filter((each) => typeof each === "string" && each !== "")
    .map(String);
  return field.endsWith("files") ? texts.map(afterKey) : texts;
}

function afterKey(text: string): string {
  return text.slice(text.indexOf("=") + 1);
}

/**
 * The values at a dotted field path. If the path crosses a list, the values of all items are returned. Field names are
 * case-insensitive, as in Go's decoder.
 */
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
