// Identifies the errors in an add-on's plain files. An edit that only adds an error stores no revision, so a rollback compares
// these digests to tell whether there was such an edit. Pure.
import type { DesiredSet } from "../../../engine/index.ts";
import type { ManifestSnapshot } from "../../../manifest/index.ts";
import { digestOf } from "../../../object/index.ts";
import { addonAt, isAddonFile } from "../state/addon.ts";
import type { DesiredAddons } from "./labels.ts";
import type { PackageView } from "./package-view.ts";

const SHORT_DIGEST = 12;

/** What Keelson has read from the source. */
export interface Files {
  readonly snapshot: ManifestSnapshot | undefined;
  readonly addons: DesiredAddons | undefined;
  readonly packages?: readonly PackageView[] | undefined;
}

interface FileError {
  readonly file: string;
  readonly line?: number | undefined;
  readonly message: string;
}

/** Everything that can hide an object: errors, empty files and mistyped labels. */
export function errorsIn({ snapshot, addons }: Files, remarks: DesiredSet["remarks"]): readonly FileError[] {
  return [
    ...(snapshot?.problems ?? []),
    ...[...(snapshot?.blank ?? [])].map((file) => ({ file, line: 0, message: "empty" })),
    ...(addons?.omitted ?? []).flatMap(({ manifest, hint }) => (hint ? { ...manifest.origin, message: hint } : [])),
    ...remarks.flatMap(({ severity, origin, code }) => (severity === "error" ? { ...origin, message: code } : [])),
  ];
}

/** A digest for each plain add-on with an error. Renaming the add-on does not change it. */
export function errorDigests(files: Files, remarks: DesiredSet["remarks"]): ReadonlyMap<string, string> {
  const { packages = [] } = files;
  const byAddon = new Map<string, Set<string>>();
  for (const { file, line, message } of errorsIn(files, remarks).filter((each) => isAddonFile(each.file))) {
    const addon = addonAt(file, packages);
    byAddon.set(
      addon,
      (byAddon.get(addon) ?? new Set<string>()).add(`${file.slice(addon.length)}:${line}: ${message}`),
    );
  }
  for (const { name } of packages) byAddon.delete(name);
  return new Map([...byAddon].map(([addon, own]) => [addon, digestOf([...own].sort()).slice(-SHORT_DIGEST)]));
}
