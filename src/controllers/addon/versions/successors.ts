// Recognizes an add-on that was renamed. An add-on of plain files is named after its path, so moving the files, or making
// them a package, renames it. Pure.

import { addonOf, type ManifestObject } from "../../../manifest/index.ts";
import { groupVersionKindOf, isLongRunning } from "../../../object/index.ts";

/** An add-on that is no longer declared. */
export interface Former {
  /** The number of objects that it had. */
  readonly size: number;
  /** Its objects that are declared elsewhere now. */
  readonly moved: readonly ManifestObject[];
  /** The add-ons that existed beside it. They cannot be its new name. */
  readonly others: ReadonlySet<string>;
}

/**
 * Finds the new names of an add-on: the new add-on that received most of its objects, and then every new add-on that
 * received one of its workloads. Workloads count because other objects may have the version in their names.
 */
export function successorsOf(
  { size, moved, others }: Former,
  nameOf: (manifest: ManifestObject) => string = addonOf,
): readonly string[] {
  const names = moved.map(nameOf);
  const withMost = [...new Set(names)].filter((name) => 2 * names.filter((each) => each === name).length > size);
  const withWorkloads = moved.filter(runsPods).map(nameOf);
  return [...new Set([...withMost, ...withWorkloads])].filter((name) => !others.has(name));
}

/** Whether an object is a workload other than a Job. */
export function runsPods(manifest: ManifestObject): boolean {
  return isLongRunning(groupVersionKindOf(manifest));
}
