import type { DesiredObject, DesiredSet, Engine } from "../../../engine/index.ts";
import type { Members, Revision, RevisionObject, RevisionStore } from "../../../history/index.ts";
import { addonOfEntry, addonsOf, fileAfterRename, plainPlacement, renamedAddons } from "../../../history/index.ts";
import { addonOf, addonOfFile } from "../../../manifest/index.ts";
import type { DirectoryEvidence } from "../candidates/directory-evidence.ts";
import type { Decided } from "../versions/desired.ts";
import { objectsOf } from "./set-digests.ts";

interface HiddenObjectsContext {
  readonly store: Pick<RevisionStore, "list" | "load" | "members">;
  readonly evidence: Pick<DirectoryEvidence, "invalidFiles">;
  /** Fallback copies of missing objects. They are needed if an object's revision has expired or was never stored. */
  readonly found: readonly RevisionObject[];
  readonly signal: AbortSignal;
}

/** The keys of the objects that run, but are not desired. */
export interface Missing {
  /** All of them. */
  readonly hidden: ReadonlySet<string>;
  /** Those that no error hides. They were removed, but may have moved into a package that is not rendered yet. */
  readonly pending: ReadonlySet<string>;
}

/** The objects of a new revision. */
interface Completed {
  readonly objects: readonly RevisionObject[];
  /** The keys of the hidden objects of which no copy was found. */
  readonly lacking: readonly string[];
  /**
   * The keys of the hidden objects that were really removed from the source: their own file has no error, or a revision has
   * recorded their removal and they have not been desired since.
   */
  readonly removed: readonly string[];
}

/**
 * Returns the desired objects, plus the `hidden` objects. Each of those is copied from the newest revision that contains it.
 *
 * A `pending` object is left out if a revision has already recorded its removal. A rollback would otherwise restore it
 * together with a version that never had it.
 */
export async function withHidden(
  desired: DesiredSet,
  { hidden, pending }: Missing,
  { store, evidence, found, signal }: HiddenObjectsContext,
): Promise<Completed> {
  const objects = [...objectsOf(desired)];
  const faulty: ReadonlySet<string> = desired.isHeld ? new Set() : evidence.invalidFiles;
  if (hidden.size + faulty.size === 0) return { objects, lacking: [], removed: [] };
  const removed: string[] = [];
  const lacking = new Set(hidden);
  const placed = plainPlacement(objects, faulty);
  const recent = new Set(found.map(({ key }) => key));
  const revisions = (await store.list(signal)).filter(({ isImported }) => !isImported).toReversed();
  for (const [age, { revision, unapplied = [] }] of revisions.entries()) {
    const members = await store.members(revision, signal);
    if (age === 0)
      for (const key of hiddenWithoutPrune(members, unapplied, { desired, hidden, faulty })) lacking.add(key);
    const dropped = [...lacking].filter((key) => age > 0 && members.has(key) && !recent.has(key));
    for (const key of dropped.filter((each) => pending.has(each))) lacking.delete(key);
    removed.push(...(age === 0 ? [...lacking].filter((key) => members.get(key)?.isLeaving) : dropped));
    if ([...lacking].some((key) => members.has(key))) {
      const copied = (await store.load(revision, signal)).contents.filter(({ key }) => lacking.delete(key));
      const renamed = renamedAddons(members, placed);
      objects.push(...copied.map((object) => following(object, renamed)));
    }
    if (lacking.size === 0) break;
  }
  objects.push(...found.filter(({ key }) => lacking.delete(key)));
  const copies = objects.filter(({ key }) => !desired.objects.has(key));
  const others = copies.flatMap(({ key, manifest }) => (evidence.invalidFiles.has(manifest.origin.file) ? [] : key));
  return { objects, lacking: desired.isHeld ? [] : [...lacking], removed: [...removed, ...others] };
}

/**
 * The keys of the desired objects that are only a stored revision's copies of leaving objects. They have not returned.
 *
 * `lagging` is the newest revision, if this leader's files are outdated. A pinned add-on then keeps those of its copies too
 * that its own revision lacks.
 */
export function leavingCopies(desired: DesiredSet, { decisions }: Decided, lagging: Revision | undefined): string[] {
  const active = decisions.revisions();
  const revisions = new Set(lagging === undefined ? active : [lagging, ...active]);
  const contents = new Map([...revisions].map((each) => [each, new Map(each.contents.map((own) => [own.key, own]))]));
  const isCopyFrom = (revision: Revision, { key, manifest }: RevisionObject): boolean => {
    const [addon, own] = [addonOf(manifest), desired.objects.get(key)];
    const { version } = decisions.of(addon);
    if (version.kind !== "revision" || own === undefined || addonOf(own.manifest) !== addon) return false;
    const stored = contents.get(version.revision)?.get(key);
    return stored === undefined ? revision === lagging : stored.isLeaving === true;
  };
  return [...revisions].flatMap((revision) =>
    revision.contents.flatMap((each) => (each.isLeaving && isCopyFrom(revision, each) ? each.key : [])),
  );
}

/**
 * The add-ons that are incomplete in a new revision: see `RevisionSummary.incomplete`.
 *
 * @param lacking the keys of the objects that the revision lacks. A source error hides them, and no copy was found.
 */
export function addonsLacking(
  lacking: readonly string[],
  { decisions }: Decided,
  { engine, evidence }: Pick<HiddenObjectsContext, "evidence"> & { readonly engine: Pick<Engine, "addonOf"> },
): readonly string[] | undefined {
  if (lacking.length === 0) return undefined;
  const invalid = [...evidence.invalidFiles].map(addonOfFile);
  const addons = new Set(lacking.flatMap((key) => engine.addonOf(key) ?? invalid));
  // Skip rolled-back add-ons. Their objects come from a revision, so a source error cannot make them incomplete.
  return [...addons].filter((addon) => decisions.of(addon).version.kind === "source").sort();
}

/** Returns `found` plus the objects that are in `before` but not in `next`. These replace any older copies in `found`. */
export function withLeaving(
  found: readonly RevisionObject[],
  before: DesiredSet,
  next: DesiredSet,
): readonly RevisionObject[] {
  const leaving = new Map<string, DesiredObject>();
  for (const [key, object] of before.objects) if (!next.objects.has(key)) leaving.set(key, object);
  return [...found.filter(({ key }) => !leaving.has(key)), ...objectsOf({ objects: leaving })];
}

/**
 * Finds a revision's objects that are missing from the source because of an error, but have no blocked prune, and so are not
 * in `hidden`. EnsureExists objects are never pruned, a finished Job may no longer exist, and the objects of an `unapplied`
 * add-on may not exist yet.
 *
 * An error counts as the cause in two cases:
 * - The object's file has an error (`faulty`).
 * - The object's whole add-on is missing from the desired set, and some of the add-on's objects are in `hidden`. Those that
 *   had left before this object do not count.
 */
function hiddenWithoutPrune(
  members: Members,
  unapplied: readonly string[],
  { desired, hidden, faulty }: { desired: DesiredSet; hidden: ReadonlySet<string>; faulty: ReadonlySet<string> },
): readonly string[] {
  const missing = [...members].filter(([key]) => hidden.has(key));
  const withHidden = addonsOf(new Map(missing));
  const withNewlyHidden = addonsOf(new Map(missing.filter(([, { isLeaving }]) => isLeaving !== true)));
  const withDesired = new Set([...desired.objects.values()].map(({ manifest }) => addonOf(manifest)));
  // A pin has replaced the unapplied version. It may have another name than the add-on.
  const isPinned = ([key]: readonly [string, unknown]): boolean => {
    const { manifest } = desired.objects.get(key) ?? {};
    return manifest !== undefined && desired.policies?.pinned?.includes(addonOf(manifest)) === true;
  };
  const pinned = addonsOf(new Map([...members].filter(isPinned)));
  return [...members].flatMap(([key, entry]) => {
    const addon = addonOfEntry(entry);
    const isAwaited = unapplied.includes(addon) && !pinned.has(addon) && entry.isLeaving !== true;
    if (desired.objects.has(key) || !(isAwaited || entry.mode === "EnsureExists" || key.startsWith("Job.batch/")))
      return [];
    const isAddonHidden = (entry.isLeaving ? withHidden : withNewlyHidden).has(addon) && !withDesired.has(addon);
    return faulty.has(entry.file) || isAddonHidden ? key : [];
  });
}

/**
 * If a plain manifest's add-on was renamed, updates the object's file path. Otherwise the add-on would appear in the new
 * revision under its former name too.
 */
function following(object: RevisionObject, renamed: ReadonlyMap<string, string>): RevisionObject {
  const { manifest } = object;
  if (manifest.package !== undefined) return object;
  return {
    ...object,
    manifest: { ...manifest, origin: { ...manifest.origin, file: fileAfterRename(manifest.origin.file, renamed) } },
  };
}
