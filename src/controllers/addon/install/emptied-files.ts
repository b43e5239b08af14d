// Helm and kustomize accept an empty file, but a full disk or a failed command leaves one too. Rendering it would replace
// generated values and remove objects, so such an upgrade is rejected.
import { posix } from "node:path";
import { KeelsonError } from "../../../errors/index.ts";
import type { Render } from "../../../history/index.ts";
import { treeOf } from "../../../manifest/index.ts";
import {
  isBlankFile,
  kustomizationFiles,
  kustomizationIn,
  type PackageFiles,
  type ValidPackage,
} from "../../../source/index.ts";

/**
 * Rejects an upgrade of `active` if a file that it needs is empty, or if the chart has lost all of its templates. Files in a
 * chart archive are not checked, because a user could not change them.
 *
 * @throws KeelsonError `InvalidTemplate`
 */
export function rejectEmptiedFiles(active: Render, { tree = new Map(), descriptor: { spec } }: ValidPackage): void {
  const relative = (file: string): string => posix.relative(active.folder, file);
  const templates = [...new Set([...active.objects, ...active.hooks].map(({ origin }) => relative(origin.file)))];
  const wereEmpty = active.blank?.map(relative) ?? [];
  const defaults = templates.flatMap(
    (path) => /^(.*\/)?templates\//.exec(path)?.[0].replace(/templates\/$/, "values.yaml") ?? [],
  );
  const needed = [
    ...templates,
    ...[...new Set([posix.join(spec.chart ?? "", "values.yaml"), ...defaults])].filter(
      (path) => spec.chart && !wereEmpty.includes(path),
    ),
    ...(spec.valuesFiles ?? []).map((path) => posix.join(path, ".")),
    ...filesOf(tree, spec.kustomize, "yaml"),
  ];
  const empty = needed.find((path) => tree.get(path)?.derive(isBlankFile));
  if (empty !== undefined)
    throw new KeelsonError(
      "InvalidTemplate",
      `${empty} has become empty: restore it, or put a comment in it if that is intended`,
    );
  const folder = `${posix.join(spec.chart ?? "", "templates")}/`;
  const isInFolder = (path: string): boolean => path.startsWith(folder);
  const isUnpacked = spec.chart !== undefined && tree.has(posix.join(spec.chart, "Chart.yaml"));
  if (isUnpacked && templates.some(isInFolder) && ![...tree.keys()].some(isInFolder))
    throw new KeelsonError(
      "InvalidTemplate",
      `${folder} is missing or empty: restore it, or put a NOTES.txt in it if that is intended`,
    );
}

/**
 * Rejects the new `render` of a kustomization if a generator's file is empty, and its Secrets and ConfigMaps have fewer
 * values than before. Such a file may always have been empty, so that alone is no error.
 *
 * @throws KeelsonError `InvalidTemplate`
 */
export function rejectEmptiedGenerators(
  active: Render,
  render: Render,
  { tree = new Map(), descriptor }: ValidPackage,
): void {
  const empty = filesOf(tree, descriptor.spec.kustomize, "text").find((path) => tree.get(path)?.derive(isBlankFile));
  if (empty !== undefined && countValues(render) < countValues(active))
    throw new KeelsonError("InvalidTemplate", `${empty} has become empty: restore it, or remove it from its generator`);
}

function countValues({ objects }: Render): number {
  const trees = objects.filter(({ kind }) => kind === "Secret" || kind === "ConfigMap").map(treeOf);
  const values = trees.flatMap(({ data, binaryData }) =>
    [data, binaryData].flatMap((each) => Object.values(each ?? {})),
  );
  return values.filter((value) => value !== "").length;
}

/** The files that a kustomization reads in this way. */
function filesOf(tree: PackageFiles, kustomize: string | undefined, wanted: "yaml" | "text"): readonly string[] {
  const root = kustomize === undefined ? undefined : kustomizationIn(tree, kustomize);
  const files = root === undefined ? [] : [...kustomizationFiles(tree, root)];
  return files.flatMap(([path, reading]) => (reading === wanted ? path : []));
}
