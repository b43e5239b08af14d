import { addonOfFile } from "../../../manifest/index.ts";
import { isEnvironmentPath, isInFolder } from "../../../source/index.ts";

/**
 * The unit that users install, upgrade, pause, roll back and remove: a package or, outside packages, a top-level folder or
 * file.
 */
export interface Addon {
  /** `calico`, `dns/` or `web.yaml`: see `addonOf`. */
  readonly name: string;
  readonly kind: "package" | "folder" | "file";
  /** Relative to the directory; absent for a package that was removed. */
  readonly path?: string;
}

/** The packages of a directory. */
type Located = readonly { readonly name: string; readonly folder: string }[];

/** The add-on of this name. A package's name has neither a slash nor a dot. */
export function addonNamed(name: string, packages: Located): Addon {
  const found = packages.find((each) => each.name === name);
  if (found !== undefined) return { name, kind: "package", path: found.folder };
  if (name.endsWith("/")) return { name, kind: "folder", path: name.slice(0, -1) };
  return name.includes(".") ? { name, kind: "file", path: name } : { name, kind: "package" };
}

/** The name of the add-on that a file of the directory belongs to. */
export function addonAt(file: string, packages: Located): string {
  return packages.find(({ folder }) => isInFolder(`${file}/`, folder))?.name ?? addonOfFile(file);
}

/**
 * Whether a reported path belongs to an add-on. False for "" (the directory itself) and for override files, whose paths are
 * absolute or in `_environments`.
 */
export function isAddonFile(file: string): boolean {
  return file !== "" && !file.startsWith("/") && !isEnvironmentPath(file);
}

/** `dns` for `dns/` and `dns.yaml`. */
export function shortAddonName(name: string): string {
  return name.replace(/\/$|\.(?:ya?ml|json)$/i, "");
}

/** The add-ons that a user may mean, sorted: the one with exactly this name, or else those with this short name. */
export function matchingAddons(text: string, names: ReadonlySet<string>): readonly string[] {
  const wanted = text.replace(/^\.\//, "");
  if (names.has(wanted)) return [wanted];
  return [...names].filter((name) => shortAddonName(name) === wanted || `${name}/` === wanted).sort();
}
