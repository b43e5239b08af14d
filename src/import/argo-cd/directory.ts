// Builds the package of a source that is a directory of manifests.

import { readdirSync } from "node:fs";
import { join, posix } from "node:path";
import { KeelsonError } from "../../errors/index.ts";
import { lineAt, readDocuments } from "../../manifest/index.ts";
import { compareText, isJsonObject, type KubeObject, refKey } from "../../object/index.ts";
import { Placement, placeResources } from "../../operations/index.ts";
import { mappingAt, textAt, valueAt } from "../declaration.ts";
import { valuesFile } from "../draft-files.ts";
import { formatValues } from "../values-text.ts";
import { globOf } from "./glob.ts";
import { describeHooks, hooksOutsideSync } from "./left-out.ts";
import { labelled } from "./own-objects.ts";
import type { Building, Built, Folder } from "./source.ts";

const SKIP_MARKER = "+argocd:skip-file-rendering";

/** Lists the files that Argo CD reads in a kustomization, so that they stay where they are. */
export async function buildDirectory({ application, source }: Building, folder: Folder): Promise<Built> {
  const { root, placing } = folder;
  const paths = filesIn(folder, mappingAt(source.spec, "directory"));
  const jsonnet = paths.find((path) => path.endsWith(".jsonnet"));
  if (jsonnet !== undefined)
    throw new KeelsonError(
      "Refused",
      `it uses Jsonnet (${jsonnet}), which Keelson cannot run: commit its output as manifests`,
    );
  const read = paths.map((path) => ({ path, objects: objectsIn(folder, path) }));
  const all = read.flatMap(({ objects }) => objects);
  // kustomize rejects a hook with only a `generateName`, and an object that is declared twice. Argo CD takes the last.
  const hooks = hooksOutsideSync(all, []).filter(({ metadata }) => !metadata.name);
  const keyOf = (each: KubeObject): string => refKey(labelled(each, application.destination));
  const last = new Map(all.map((each) => [keyOf(each), each]));
  const isKept = (each: KubeObject): boolean =>
    each.metadata.name ? last.get(keyOf(each)) === each : !hooks.includes(each);
  const used = read.filter(({ objects }) => objects.some(isKept));
  if (used.length === 0) return { draft: undefined, notes: describeHooks(hooks) };

  const whole = used.filter(({ objects }) => objects.every(isKept));
  const placed = await placeResources(
    whole.map(({ path }) => join(root.top, path)),
    placing,
  );
  const parts = new Placement(placing);
  const resources = used.map((file) => {
    if (whole.includes(file)) return placed.paths[whole.indexOf(file)];
    const text = file.objects.filter(isKept).map(formatValues).join("---\n");
    const copy = parts.copy(parts.clone, file.path, Buffer.from(text));
    parts.notes.add(`a part of ${root.shown(file.path)} is copied to ${copy}: edits of the original no longer count`);
    return copy;
  });
  const files = [...placed.files, ...[...parts.files].map(([path, bytes]) => ({ path, bytes }))];
  const namespace = application.destination;
  const draft = placing.copies
    ? { namespace, spec: { manifests: resources }, files }
    : { namespace, spec: { kustomize: "." }, files: [...files, valuesFile("kustomization.yaml", { resources })] };
  return { draft, notes: [...describeHooks(hooks), ...placed.notes, ...parts.notes] };
}

/** Like Argo CD, follows links to files, but not to folders. */
function filesIn({ root, path, placing }: Folder, options: unknown): readonly string[] {
  const [include, exclude] = ["include", "exclude"].map((field) =>
    textAt(options, field) === "" ? undefined : globOf(textAt(options, field), "directory"),
  );
  const addons = posix.dirname(new Placement(placing).folder);
  const below = (inner: string): readonly string[] =>
    readdirSync(join(root.top, path, inner), { withFileTypes: true })
      .sort((a, b) => compareText(a.name, b.name))
      .flatMap((entry) => {
        const name = posix.join(inner, entry.name);
        if (!entry.isDirectory()) return name;
        // The add-on directory has the packages of an earlier import.
        const isSkipped = entry.name === ".git" || join(root.top, path, name) === addons;
        return valueAt(options, "recurse") === true && !isSkipped ? below(name) : [];
      });
  return below("")
    .filter((name) => /\.(?:ya?ml|json|jsonnet)$/.test(name) && include?.test(name) !== false && !exclude?.test(name))
    .map((name) => posix.join(path, name))
    .filter((file) => root.has(file) && !root.read(file).includes(SKIP_MARKER));
}

/** Argo CD ignores a file that does not begin with a manifest, unless its text looks like one. */
function objectsIn({ root }: Folder, path: string): readonly KubeObject[] {
  const bytes = root.read(path);
  const objects: KubeObject[] = [];
  for (const document of readDocuments(bytes, { lastKeyWins: true })) {
    const value = document.kind === "fault" ? undefined : document.value;
    if (value === null) continue;
    if (isJsonObject(value) && textAt(value, "kind") !== "") {
      objects.push({
        ...value,
        apiVersion: textAt(value, "apiVersion"),
        metadata: mappingAt(value, "metadata"),
      } as KubeObject);
      continue;
    }
    if (objects.length === 0 && !["apiVersion:", "kind:", "metadata:"].every((key) => bytes.includes(key))) return [];
    const why = document.kind === "fault" ? document.message : "the document has no kind";
    throw new KeelsonError("InvalidManifest", `${root.shown(path)}:${lineAt(document, document.start)}: ${why}`);
  }
  return objects;
}
