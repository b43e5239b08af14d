// Recognizes an add-on that was renamed. An add-on of plain files is named after its path, so moving the files, or making
// them a package, renames it. Pure.
import { isLongRunning } from "../../../engine/index.ts";
import { addonOf, type ManifestObject } from "../../../manifest/index.ts";
import { groupVersionKindOf } from "../../../object/index.ts";

type Objects = readonly { readonly manifest: ManifestObject }[];

/** An add-on that is no longer declared, compared with a revision that contains it. */
export interface Former {
  /** The number of objects that it has in the revision. */
  readonly size: number;
  /** Its objects that other add-ons declare now. */
  readonly moved: Objects;
  /** The other add-ons in the revision. They cannot be its new name. */
  readonly others: ReadonlySet<string>;
}

/**
 * Finds the new names of an add-on, starting with the one that received the most objects. A new add-on qualifies if it
 * received most of the former add-on's objects or all of its remaining workloads, or if most of its own objects came from
 * that add-on. Workloads count because other objects may have the version in their names.
 */
export function successorsOf(
  { size, moved, others }: Former,
  { source, running = [] }: { readonly source: Objects; readonly running?: Objects },
): readonly string[] {
  const count = (all: Objects, addon: string): number =>
    all.filter(({ manifest }) => addonOf(manifest) === addon).length;
  const added = [...new Set(moved.map(({ manifest }) => addonOf(manifest)))].filter((addon) => !others.has(addon));
  const workloads = moved.filter(({ manifest }) => isLongRunning(groupVersionKindOf(manifest)));
  const hasMost = (addon: string): boolean => 2 * count(moved, addon) > Math.min(size, count(source, addon));
  // Workloads alone do not make a rename if they have moved into an add-on that already runs.
  const hasWorkloads = (addon: string): boolean =>
    workloads.length > 0 && count(workloads, addon) === workloads.length && count(running, addon) === 0;
  return added
    .filter((addon) => hasMost(addon) || hasWorkloads(addon))
    .sort((a, b) => count(moved, b) - count(moved, a));
}
