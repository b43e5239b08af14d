/** How a directory entry is treated, based on its name. */
export type NameRule =
  | { readonly kind: "manifest"; readonly warning: string | undefined }
  | { readonly kind: "ignored"; readonly reason: string }
  /** An internal entry of a ConfigMap volume. It is reached through the volume's symlinks, and skipped silently. */
  | { readonly kind: "volume-layout" };

const EDITOR_FILES: readonly (readonly [RegExp, string])[] = [
  [/^\.#/, "an editor's lock"],
  [/^#.*#$/, "an editor's autosave"],
  [/~$/, "an editor's backup"],
  [/\.sw[a-z]$/i, "an editor's swap file"],
  [/^4913$/, "an editor's probe"],
  [/\.tmp$/i, "a temporary file"],
];

/**
 * Matches the empty marker key `NAMESPACE.NAME.keelson-configmaps`. Each ConfigMap has this key, because a volume does not
 * otherwise show which ConfigMaps it was built from.
 */
const ORIGIN_KEY = /^([^.]+)\.(.+)\.keelson-configmaps$/;

const PLAIN_MANIFEST = /^[a-z0-9].*\.(?:yaml|yml|json)$/;
const MANIFEST = /\.(?:yaml|yml|json)$/i;

/**
 * Classifies an entry by name. `.yaml`, `.yml` and `.json` files, in any letter case and even if hidden, are manifests.
 * Editors' temporary files and names that start with `..` are not.
 */
export function ruleFor(name: string): NameRule {
  // Fast path for the common case, because a scan calls this for every entry.
  if (PLAIN_MANIFEST.test(name)) return { kind: "manifest", warning: undefined };
  if (name.startsWith("..") || ORIGIN_KEY.test(name)) return { kind: "volume-layout" };
  if (/^\.sops\.ya?ml$/.test(name)) return { kind: "ignored", reason: "the configuration of sops" };
  if (isMacMetadata(name)) return { kind: "ignored", reason: "metadata that macOS adds" };
  const editorFile = EDITOR_FILES.find(([pattern]) => pattern.test(name));
  if (editorFile !== undefined) return { kind: "ignored", reason: editorFile[1] };
  const ending = MANIFEST.exec(name)?.[0];
  if (ending === undefined) return { kind: "ignored", reason: "its name does not end in .yaml, .yml or .json" };
  const warning = `kube-addon-manager skips it: its extension is ${ending}, not ${ending.toLowerCase()}`;
  return { kind: "manifest", warning: ending === ending.toLowerCase() ? undefined : warning };
}

/**
 * The marker key that records a ConfigMap's name in its volume. If the content is split over further ConfigMaps (`NAME-2`
 * to `NAME-8`), the key stands for those too.
 */
export function originKey(namespace: string, name: string): string {
  return `${namespace}.${name}.keelson-configmaps`;
}

/** Derives `ManifestSnapshot.configMaps` from the marker keys among the names of a directory's entries. */
export function configMapsAmong(names: readonly string[]): readonly string[] | undefined {
  const named = names.filter((name) => ORIGIN_KEY.test(name)).map((name) => name.replace(ORIGIN_KEY, "$1/$2"));
  return named.length > 0 || names.includes("..data") ? named.sort() : undefined;
}

/** The name of a package's descriptor. */
export const DESCRIPTOR_FILE = "keelson.yaml";

/** Whether a file at this path, relative to the root, may be a descriptor: only sub-folders are packages. */
export function isDescriptorPath(path: string): boolean {
  return path.endsWith(`/${DESCRIPTOR_FILE}`);
}

/** Whether the path is a binary `._NAME` metadata file, which macOS creates in archives and on non-Apple file systems. */
export function isMacMetadata(path: string): boolean {
  return /(?:^|\/)\._[^/]*$/.test(path);
}

/** Whether a file of this name is an editor's lock, backup or temporary file. */
export function isLeftByEditor(name: string): boolean {
  return EDITOR_FILES.some(([pattern]) => pattern.test(name));
}

/**
 * The purpose of a directory, which decides what a scan reads.
 *
 * - `addons`: its manifests and packages.
 * - `overridden`: like `addons`, but all package files are tracked for kustomize, because an override may add patches.
 * - `overrides`: the bytes of its files.
 */
export type DirectoryRole = "addons" | "overridden" | "overrides";

/** The top-level folder for environments. Each sub-folder has one environment's overrides. The folder is not an add-on. */
export const ENVIRONMENTS_FOLDER = "_environments";

/** Whether a path, relative to the root, is inside {@link ENVIRONMENTS_FOLDER}. */
export function isEnvironmentPath(path: string): boolean {
  return path.startsWith("_environments/");
}
