// Finds the add-ons that were renamed between two revisions. Pure.
import { addonOfFile } from "../manifest/index.ts";
import { isLongRunning, parseRefKey } from "../object/index.ts";
import type { RevisionObject } from "./revision.ts";
import { addonOfEntry, type IndexEntry } from "./revision-index.ts";

/** Where an object is declared, and its digest if that is known. */
type Place = Pick<IndexEntry, "file" | "package"> & Partial<Pick<IndexEntry, "digest">>;

/** The place of each object, by key. */
type Placement = ReadonlyMap<string, Place>;

/** What a removed add-on has passed to a new one. */
export interface Contribution {
  readonly objects: number;
  /** The keys of the objects that were edited in the same change. */
  readonly edited: readonly string[];
}

interface Transfer extends Contribution {
  readonly former: string;
  readonly addon: string;
}

/**
 * Sorts add-ons that were merged into a new one, which continues the history of the first. Edits count most, because a
 * rollback has to undo them, and above all those of workloads.
 */
export function byContribution(a: Contribution, b: Contribution): number {
  const workloads = ({ edited }: Contribution): number => edited.map(parseRefKey).filter(isLongRunning).length;
  return workloads(b) - workloads(a) || b.edited.length - a.edited.length || b.objects - a.objects;
}

/** Whether an object is known to be edited. Its digest also changes if it only moves into or out of a package. */
export function isEdited(before: Omit<Place, "file"> | undefined, after: Omit<Place, "file">): boolean {
  const isComparable = before?.digest !== undefined && after.digest !== undefined;
  return isComparable && before.package?.name === after.package?.name && before.digest !== after.digest;
}

/**
 * Maps the former names of renamed add-ons to their new names. An add-on counts as renamed if it disappeared and one of its
 * objects is now in a new add-on. If it was split, its largest part has the new name. For merges see {@link byContribution}.
 */
export function renamedAddons(before: Placement, after: Placement): ReadonlyMap<string, string> {
  const transfers = transfersBetween(before, after).sort(byContribution);
  const largest = new Map<string, number>();
  for (const { former, objects } of transfers) largest.set(former, Math.max(objects, largest.get(former) ?? 0));
  const mainParts = transfers.filter(({ former, objects }) => objects === largest.get(former));
  const [renamed, taken] = [new Map<string, string>(), new Set<string>()];
  for (const { former, addon } of [...mainParts, ...transfers]) {
    if (renamed.has(former) || taken.has(addon)) continue;
    renamed.set(former, addon);
    taken.add(addon);
  }
  return renamed;
}

function transfersBetween(before: Placement, after: Placement): Transfer[] {
  const [had, has] = [addonsOf(before), addonsOf(after)];
  const transfers = new Map<string, Transfer & { readonly edited: string[] }>();
  for (const [key, entry] of after) {
    const [was, addon] = [before.get(key), addonOfEntry(entry)];
    // A Namespace does not indicate a rename, because packages share Namespaces.
    if (was === undefined || had.has(addon) || has.has(addonOfEntry(was)) || key.startsWith("Namespace/")) continue;
    const former = addonOfEntry(was);
    const pair = JSON.stringify([former, addon]);
    const { objects = 0, edited = [] } = transfers.get(pair) ?? {};
    if (isEdited(was, entry)) edited.push(key);
    transfers.set(pair, { former, addon, objects: objects + 1, edited });
  }
  return [...transfers.values()];
}

/**
 * Maps each object from a plain manifest to its file, for {@link renamedAddons}. Each of `invalidFiles` gets an entry too.
 * Otherwise an add-on whose files are all invalid would seem to have disappeared, and could be mistaken for a renamed one.
 */
export function plainPlacement(
  objects: Iterable<Pick<RevisionObject, "key" | "manifest">>,
  invalidFiles: Iterable<string> = [],
): Placement {
  const placement = new Map<string, Place>();
  for (const { key, manifest } of objects)
    if (manifest.package === undefined) placement.set(key, { file: manifest.origin.file, digest: manifest.digest });
  for (const file of invalidFiles) placement.set(file, { file });
  return placement;
}

/** The path of a plain manifest file after its add-on was renamed. `renamed` is a result of {@link renamedAddons}. */
export function fileAfterRename(file: string, renamed: ReadonlyMap<string, string>): string {
  const name = renamed.get(addonOfFile(file));
  if (name === undefined) return file;
  return name.endsWith("/") ? name + file.slice(file.indexOf("/") + 1) : name;
}

/** The names of a revision's add-ons. */
export function addonsOf(members: Placement): ReadonlySet<string> {
  return new Set([...members.values()].map(addonOfEntry));
}
