// Pure functions that derive the history of each add-on by comparing revisions. A revision covers all add-ons, and no
// separate history is stored per add-on.
import { type Digest, digestOf } from "../object/index.ts";
import { addonsOf, renamedAddons } from "./renamed-addons.ts";
import type { RevisionSummary } from "./revision.ts";
import { addonOfEntry, type IndexEntry } from "./revision-index.ts";

/** The objects of a revision, by key. */
export type Members = ReadonlyMap<string, IndexEntry>;

/** How one add-on differs from the previous revision. An object that only moved to another file does not count as changed. */
export interface AddonChange {
  readonly added: number;
  readonly changed: number;
  /** The keys of the removed objects. */
  readonly removed: readonly string[];
  /**
   * The files that declare the added and changed objects. An object from a Helm chart is listed as `package NAME` instead
   * of by its file (see `sourceName`).
   */
  readonly files: readonly string[];
  /** The add-on's name in the previous revision, if it was renamed. */
  readonly formerName?: string;
}

/** The add-ons that changed, or were renamed, between two revisions. */
export type AddonChanges = ReadonlyMap<string, AddonChange>;

/** The number of versions to keep for each add-on. Frequent changes to other add-ons do not reduce it. */
const VERSIONS_PER_ADDON = 5;
const SHOWN = 3;

/** Compares two revisions, and groups the changes by add-on. */
export function changesByAddon(before: Members, after: Members): AddonChanges {
  const renamed = renamedAddons(before, after);
  const changes = new Map<
    string,
    { added: number; changed: number; removed: string[]; files: string[]; formerName?: string }
  >();
  const changeOf = (addon: string): NonNullable<ReturnType<typeof changes.get>> => {
    const change = changes.get(addon) ?? { added: 0, changed: 0, removed: [], files: [] };
    changes.set(addon, change);
    return change;
  };
  for (const [former, addon] of renamed) changeOf(addon).formerName = former;
  const known = new Set([...addonsOf(before), ...renamed.values()]);
  for (const [key, entry] of after) {
    // Count all objects of a new add-on as added, even if they only moved there from another add-on. They make up the new
    // add-on's first version.
    const was = known.has(addonOfEntry(entry)) ? unlessRemoved(before.get(key), entry) : undefined;
    if (entry.isLeaving || (was?.digest === entry.digest && was.mode === entry.mode)) continue;
    // Ignore a change to a package's Namespace. Several packages may declare the same Namespace, and a revision stores only
    // the first package's copy. If another package becomes the first, the Namespace looks changed although nobody edited it.
    if (was?.package && isPackageNamespace(key, entry)) continue;
    const change = changeOf(addonOfEntry(entry));
    change[was === undefined ? "added" : "changed"] += 1;
    const file = sourceName(entry);
    if (!change.files.includes(file)) change.files.push(file);
  }
  for (const [key, entry] of before)
    if (!after.has(key) && entry.isLeaving !== true)
      changeOf(renamed.get(addonOfEntry(entry)) ?? addonOfEntry(entry)).removed.push(key);
  return changes;
}

/** Undefined if the object returns to an add-on that it was leaving. Its removal was a change, so its return is one too. */
function unlessRemoved(was: IndexEntry | undefined, entry: IndexEntry): IndexEntry | undefined {
  return was?.isLeaving && addonOfEntry(was) === addonOfEntry(entry) ? undefined : was;
}

/** Whether an object is a Namespace that a package only ensures to exist. */
export function isPackageNamespace(key: string, entry: { readonly mode: string; readonly package?: unknown }): boolean {
  return entry.package !== undefined && entry.mode === "EnsureExists" && key.startsWith("Namespace/");
}

/**
 * Selects the objects to mark as `isLeaving`, which makes the history treat them as already removed. `unpruned` has the
 * candidates: objects that were removed from the source but are not pruned yet, and so are still in `after`.
 *
 * - If an edit changes one object and removes another, the removed object is marked. Otherwise that one edit would create
 *   two versions of the add-on: one now, and one after the prune.
 * - If an edit only removes objects, they are not marked. The prune then creates the new version.
 */
export function leavingIn(
  before: Members,
  after: Members,
  unpruned: ReadonlySet<string> = new Set(),
): ReadonlySet<string> {
  const changes = unpruned.size === 0 ? undefined : changesByAddon(before, after);
  const isLeaving = (key: string): boolean => {
    const entry = after.get(key);
    return entry !== undefined && (before.get(key)?.isLeaving ?? isNewVersion(changes?.get(addonOfEntry(entry))));
  };
  return new Set([...unpruned].filter(isLeaving));
}

/** Whether any of the add-on's objects were added, changed or removed. False if the add-on was only renamed. */
export function isNewVersion(change: AddonChange | undefined): change is AddonChange {
  return change !== undefined && change.added + change.changed + change.removed.length > 0;
}

/** A revision, and how it differs from the previous one. */
export interface RevisionChanges extends Pick<RevisionSummary, "revision" | "unapplied" | "stuckWorkloads"> {
  readonly changes: AddonChanges;
  /**
   * For each changed add-on, a digest of its objects in this revision. There is no entry for a removed add-on. There is also
   * no entry for a package in EnsureExists mode, because a rollback never returns to such a version.
   */
  readonly contents: ReadonlyMap<string, Digest>;
  /** The add-ons that had objects marked `isLeaving` in the previous revision, and no longer have one of them. */
  readonly pruned: ReadonlySet<string>;
  /** The keys of the objects that belonged to another add-on in the previous revision. A rename moves none. */
  readonly moved: readonly string[];
}

/** Compares two revisions for {@link revisionsOfVersions}. */
export function compareVersions(before: Members, after: Members): Omit<RevisionChanges, "revision"> {
  const changes = changesByAddon(before, after);
  const digests = new Map([...changes.keys()].map((addon): [string, Digest[]] => [addon, []]));
  for (const entry of after.values()) {
    if (entry.isLeaving) continue;
    // One such object is enough, because a chart's `crds/` change their mode before the pre hooks run.
    if (entry.package?.mode === "EnsureExists") digests.delete(addonOfEntry(entry));
    else digests.get(addonOfEntry(entry))?.push(entry.digest);
  }
  const present = [...digests].filter(([, own]) => own.length > 0);
  const contents = new Map(present.map(([addon, own]) => [addon, digestOf(own.sort())]));
  const pruned = [...before].filter(([key, { isLeaving }]) => isLeaving && !after.has(key));
  const moved = [...after].flatMap(([key, entry]) => {
    const [from, to] = [addonOfEntry(before.get(key) ?? entry), addonOfEntry(entry)];
    return from === to || from === changes.get(to)?.formerName || isPackageNamespace(key, entry) ? [] : key;
  });
  return { changes, contents, pruned: addonsOf(new Map(pruned)), moved };
}

/** A version of an add-on. `since` is the revision in which the version was applied; undefined if it never was. */
interface AddonVersion {
  readonly content: Digest | undefined;
  since?: number;
  /** The revision that records the last of the version's prunes, if they came later. A rollback prefers it to `since`. */
  prunedIn?: number;
}

/**
 * Finds the last `VERSIONS_PER_ADDON` versions of each add-on, and returns the numbers of the revisions in which they became
 * active or finished their prunes. Removing an add-on does not count as a version. Consecutive versions with the same
 * content count as one. Its first revision is kept too, because that shows which objects the version introduced. Add-ons that
 * never changed are skipped.
 */
export function revisionsOfVersions(
  history: readonly RevisionChanges[],
  addons: Iterable<string>,
): ReadonlySet<number> {
  const versions = new Map<string, AddonVersion[]>();
  /** For each add-on: its latest version, if that has not been applied yet. */
  const waiting = new Map<string, AddonVersion>();
  const listOf = versionLists(versions);
  for (const { changes, contents, pruned, ...summary } of history) {
    notePrunes(versions, { revision: summary.revision, changes, pruned });
    for (const [addon, change] of changes) {
      const own = listOf(addon, change.formerName);
      const pending = waiting.get(change.formerName ?? "");
      if (pending !== undefined) waiting.set(addon, pending).delete(change.formerName ?? "");
      if (!isNewVersion(change)) continue;
      const version = { content: contents.get(addon) };
      own.push(version);
      waiting.set(addon, version);
    }
    noteApplied(waiting, summary);
  }
  const changed = [...addons].map((addon) => versions.get(addon) ?? []).filter(({ length }) => length > 1);
  return new Set(changed.flatMap(lastThatRan));
}

/** Sets `since` for the `waiting` versions that this revision has applied. If their workloads follow later, that revision counts. */
function noteApplied(
  waiting: Map<string, AddonVersion>,
  { revision, unapplied = [], stuckWorkloads = [] }: Pick<RevisionChanges, "revision" | "unapplied" | "stuckWorkloads">,
): void {
  for (const [addon, version] of waiting) {
    if (stuckWorkloads.includes(addon)) version.since ??= revision;
    else if (!unapplied.includes(addon) && waiting.delete(addon)) version.since = revision;
  }
}

/**
 * Returns a function that finds or creates an add-on's list in `versions`. A renamed add-on keeps its list under both names,
 * until another add-on takes the former name.
 */
function versionLists(versions: Map<string, AddonVersion[]>): (addon: string, formerName?: string) => AddonVersion[] {
  const vacated = new Set<string>();
  return (addon, formerName) => {
    // If the renamed add-on has been removed, it may be returning under its former name.
    if (vacated.delete(addon) && versions.get(addon)?.at(-1)?.content !== undefined) versions.delete(addon);
    const own = versions.get(formerName ?? addon) ?? [];
    if (formerName !== undefined) vacated.add(formerName);
    versions.set(addon, own);
    return own;
  };
}

/** Sets `prunedIn` for the versions whose prunes a revision records, unless it has a new version of the add-on. */
function notePrunes(
  versions: ReadonlyMap<string, readonly AddonVersion[]>,
  { revision, changes, pruned }: Pick<RevisionChanges, "revision" | "changes" | "pruned">,
): void {
  for (const addon of pruned) {
    const version = versions.get(addon)?.at(-1);
    if (version !== undefined && !isNewVersion(changes.get(addon))) version.prunedIn = revision;
  }
}

function lastThatRan(versions: readonly AddonVersion[]): readonly number[] {
  const all = versions.filter(({ content, since }) => content !== undefined && since !== undefined);
  const ran = all.filter(({ content }, at) => content !== all[at + 1]?.content);
  const firsts = all.filter(({ content }, at) => content !== all[at - 1]?.content);
  const contents = ran.map(({ content }) => content);
  return ran.flatMap(({ since = 0, prunedIn = since }, at) =>
    fillsHistory(contents.slice(at + 1)) ? [] : [firsts[at]?.since ?? since, since, prunedIn],
  );
}

/**
 * Whether an add-on has run so many versions that older ones are not kept. A return to an earlier version takes no extra
 * place, up to twice the usual number. Otherwise two automatic rollbacks would push out the version before the healthy one.
 */
export function fillsHistory(versions: readonly (string | undefined)[]): boolean {
  return versions.length >= 2 * VERSIONS_PER_ADDON || new Set(versions).size >= VERSIONS_PER_ADDON;
}

/**
 * The names of the add-ons in the `chosen` revisions. A renamed add-on is listed under the name that it had in each of them.
 */
export function addonsInRevisions(
  history: readonly RevisionChanges[],
  chosen: ReadonlySet<number>,
): ReadonlySet<string> {
  const [present, found] = [new Set<string>(), new Set<string>()];
  for (const { revision, changes, contents } of history) {
    for (const [addon, { formerName = addon }] of changes) {
      present.delete(formerName);
      if (contents.has(addon)) present.add(addon);
    }
    if (chosen.has(revision)) for (const addon of present) found.add(addon);
  }
  return found;
}

/**
 * Names the origin of a changed object, for the message that says why a revision was created. Returns the object's file, or
 * the package name if the object comes from a Helm chart. The chart's template file would be misleading, because such an
 * object usually changes due to new values or a new chart version.
 */
export function sourceName({ file, package: of }: Pick<IndexEntry, "file" | "package">): string {
  return of?.isChart ? `package ${of.name}` : file;
}

/** Formats a change as the message that says why a revision was created, such as `dns.yaml changed`. */
export function describeChange(
  { files, removed }: Pick<AddonChange, "files" | "removed">,
  isOverridden = false,
): string {
  const changed = `${listed([...new Set(files)].sort(), " files")}${isOverridden ? " or an override" : ""} changed`;
  const parts = [
    files.length > 0 ? changed : [],
    removed.length > 0 ? `${listed(removed)} removed from the directory` : [],
  ];
  return parts.flat().join("; ") || NO_CHANGE;
}

/** The reason shown for a revision that has the same objects as the previous revision. */
export const NO_CHANGE = "files changed, objects did not";

/**
 * Explains why a user cannot roll `addon` (or the whole set, if undefined) back to this revision: the revision lacks some
 * objects. Returns undefined if the rollback is allowed.
 */
export function whyIncomplete(
  { revision, incomplete }: RevisionSummary,
  addon: string | undefined,
): string | undefined {
  if (incomplete === undefined || (addon !== undefined && !incomplete.includes(addon))) return undefined;
  const of = incomplete.length === 0 ? "" : ` of ${listed(incomplete)}`;
  return `revision ${revision} lacks objects${of} that an error in the source hid, so a rollback to it could delete them`;
}

/** Lists the first few names, and counts the rest. */
export function listed(names: readonly string[], unit = ""): string {
  const more = names.length - SHOWN;
  return `${names.slice(0, SHOWN).join(", ")}${more > 0 ? ` and ${more} more${unit}` : ""}`;
}
