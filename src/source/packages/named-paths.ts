import { posix } from "node:path";
import type { PackageFiles } from "../directory/package-tree.ts";
import type { Descriptor } from "./descriptor.ts";

const KUSTOMIZATIONS = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/**
 * Normalises a path to a key of {@link PackageFiles}. Undefined if the path points outside the package. The package's own
 * folder is ".".
 */
export function pathInPackage(written: string, from = "."): string | undefined {
  const path = posix.join(from, written, ".");
  return posix.isAbsolute(written) || `${path}/`.startsWith("../") ? undefined : path;
}

/** The path of a folder's kustomization file, if it has one. */
export function kustomizationIn(files: PackageFiles, folder: string): string | undefined {
  return KUSTOMIZATIONS.map((name) => posix.join(folder, name)).find((path) => files.has(path));
}

/** The values files and chart archives that are in a chart package's folder, but that the descriptor does not refer to. */
export function unreadFiles({ spec }: Descriptor, files: PackageFiles): readonly string[] {
  if (spec.chart === undefined) return [];
  const written = [spec.chart, ...(spec.valuesFiles ?? []), ...(spec.patches ?? []).flatMap(({ path }) => path ?? [])];
  const named = written.map((path) => pathInPackage(path));
  const isRead = (path: string): boolean => named.some((each) => each === "." || `${path}/`.startsWith(`${each}/`));
  return [...files.keys()].filter(
    (path) => /(?:values[^/]*\.(?:ya?ml|json)|\.tgz|\.tar\.gz)$/i.test(path) && !isRead(path),
  );
}

/** Checks the paths in a descriptor. Returns the field and an error message for each path that cannot be used. */
export function unusablePaths(
  { spec }: Descriptor,
  files: PackageFiles,
): readonly { readonly field: readonly (string | number)[]; readonly message: string }[] {
  const file = (path: string): string | undefined => {
    if (!files.has(path)) return "is not a file in the package: add it, or correct the name";
    return files.get(path)?.size === 0 ? "is empty: restore it, or remove it from the descriptor" : undefined;
  };
  const chart = (path: string): string | undefined => {
    if (files.has(path)) return file(path);
    if (files.has(posix.join(path, "Chart.yaml"))) return undefined;
    return "is neither an archive nor a folder with a Chart.yaml in the package: download the chart with keelson add";
  };
  const kustomization = (path: string): string | undefined =>
    kustomizationIn(files, path) === undefined ? "is not a folder with a kustomization.yaml" : undefined;
  const named = [
    { field: ["chart"], written: spec.chart?.startsWith("oci://") ? undefined : spec.chart, check: chart },
    { field: ["kustomize"], written: spec.kustomize, check: kustomization },
    ...(spec.manifests ?? []).map((written, at) => ({ field: ["manifests", at], written, check: file })),
    ...(spec.valuesFiles ?? []).map((written, at) => ({ field: ["valuesFiles", at], written, check: file })),
    ...(spec.patches ?? []).map(({ path }, at) => ({ field: ["patches", at, "path"], written: path, check: file })),
  ];
  return named.flatMap(({ field, written, check }) => {
    if (written === undefined) return [];
    const path = written.includes("://") ? undefined : pathInPackage(written);
    const error = path === undefined ? "is not inside the package: copy it into the package's folder" : check(path);
    return error === undefined ? [] : [{ field: ["spec", ...field], message: `${JSON.stringify(written)} ${error}` }];
  });
}
