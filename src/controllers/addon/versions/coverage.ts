// Computes which objects a rollback applies to. Files and objects can move in the source while an add-on is rolled back, so
// a rollback tracks objects by their identity, not by their file path. Pure.
import { basename } from "node:path";
import type { Declared } from "../../../engine/index.ts";
import type { Revision } from "../../../history/index.ts";
import { addonOf, inPlaceOf, namespaceOf, refOfManifest } from "../../../manifest/index.ts";
import { groupKindKey, groupVersionKindOf, refKey } from "../../../object/index.ts";
import type { PackageView } from "../candidates/package-view.ts";
import { addonNamed } from "../state/addon.ts";
import { contentDigestOf } from "./content.ts";
import type { Decisions, RevisionVersion, Version } from "./decide.ts";
import { successorsOf } from "./successors.ts";

/** What decides the namespace of an object, apart from its manifest. */
export interface Scopes {
  readonly defaultNamespace: string;
  /** The kinds that are known to be cluster-scoped: see `KnownScopes`. Default: none. */
  readonly clusterScoped?: ReadonlySet<string> | undefined;
}

/** The objects that the source declares, and the objects that are currently applied (`running`). */
export interface Objects extends Scopes {
  readonly source: readonly Declared[];
  readonly running: readonly Declared[];
  /**
   * The objects that have left the source during a rollback, and are not pruned yet. They may be moving into a rolled-back
   * add-on: its file may have an error, or arrive a moment later. Default: none.
   */
  readonly leaving?: readonly Declared[];
  /** See {@link isDroppedIn}. Default: false for every object. */
  readonly isDropped?: ReturnType<typeof isDroppedIn>;
}

/**
 * Returns a test for objects that a package's last render has, but its files no longer name. That can last, because a pinned
 * package is not rendered. Namespaces and CRDs never count: packages often share them, and have them without naming them, for
 * example in a packed subchart. If the files are invalid, the test returns `wasDropped`.
 */
export function isDroppedIn(packages: readonly PackageView[]): (declared: Declared, wasDropped?: boolean) => boolean {
  return (declared, wasDropped = false) => {
    const { manifest } = declared;
    if (manifest.kind === "Namespace" || isCrd(declared)) return false;
    const view = packages.find(({ name }) => name === manifest.package?.name);
    if (view === undefined || view.rendered === view.input) return false;
    return view.keys?.files === undefined ? wasDropped : view.mayDeclare?.(refOfManifest(manifest)) === false;
  };
}

/** An object whose manifest was moved into or out of an add-on's files while that add-on is rolled back. */
export interface Move {
  /**
   * The rolled-back add-on that the object is assigned to. Undefined if the object moved into that add-on's files but was
   * not part of the reverted version. The rollback then does not apply to the object.
   */
  readonly addon: string | undefined;
  /** True if the rollback keeps the object: it existed before the reverted change, or another add-on may need it. */
  readonly isKept: boolean;
  /** True if the rolled-back add-on was renamed, and the object is declared under the new name. */
  readonly isRenamed?: true;
  /**
   * True if the object is no part of the add-on's version: it came to the renamed add-on from another one, or it is in a copy
   * of the add-on's files.
   */
  readonly isMerged?: boolean;
  /** For an object that moved in (no `addon`): its manifest in the pinned revision, if it has one there. */
  readonly before?: Declared | undefined;
}

/** The source's objects that a rollback assigns to a different add-on than the one that declares them. */
export type Moves = ReadonlyMap<Declared, Move>;

/** Finds the objects that moved into or out of add-ons whose active version is a stored revision. */
export function movesOf(versions: ReadonlyMap<string, RevisionVersion>, objects: Objects): Moves {
  const moves = new Map<Declared, Move>();
  if (versions.size === 0) return moves;
  const running = lastApplied(objects);
  // Process the rollbacks that list their objects (`covers`) last, so that they overwrite other entries in `moves`. This
  // matters after a rename, when an older revision may still be active under the add-on's other name.
  const ranked = [...versions].toSorted(
    ([, a], [, b]) => Number(a.covers !== undefined) - Number(b.covers !== undefined),
  );
  for (const rollback of ranked) addMoves(moves, rollback, { objects, running });
  // Ignore a move if the object's new add-on is rolled back too, and that rollback lists the object. Example: `a` was
  // renamed to `b`, and an old revision of `a` is still active. A rollback of `b` then wins.
  return new Map([...moves].filter(([each]) => !isListedBy(versions.get(addonOf(each.manifest)), each, objects)));
}

/** Adds the moves of one rollback. `running` has the result of {@link lastApplied}. */
function addMoves(
  moves: Map<Declared, Move>,
  [addon, { revision, covers, aliases = [], isAutomatic }]: readonly [string, RevisionVersion],
  { objects, running }: { readonly objects: Objects; readonly running: ReadonlyMap<string, Declared> },
): void {
  const isOwn = ({ manifest }: Declared): boolean => addonOf(manifest) === addon;
  const own = objects.source.filter(isOwn);
  const [declared, stored] = [byKey(own, objects), byKey(revision.contents.filter(isOwn), objects)];
  const listed = covers && new Set(covers);
  // Whether the rollback applies to an object. The first matching rule decides:
  // - If the rollback lists its objects, the object must be in that list.
  // - If the object is applied, its applied manifest must belong to this add-on.
  // - Otherwise, the object must be in the add-on's revision.
  const isCovered = (each: Declared): boolean => {
    const keys = keysOf(each, objects);
    const ran = running.get(keys[0]);
    if (listed !== undefined) return keys.some((key) => listed.has(key));
    return ran === undefined ? stored.has(keys[0]) : isOwn(ran);
  };
  const hasMovedIn = (each: Declared): boolean => {
    const [key] = keysOf(each, objects);
    return !isCovered(each) && !stored.has(key) && running.has(key);
  };
  // An object that the add-on still declares has not moved, even if another add-on declares it too.
  const isStillOwn = (each: Declared): boolean => {
    const [copy, ran] = [declared, running].map((all) => all.get(keysOf(each, objects)[0]));
    // A shared object runs under the other add-on's name. One that has moved out follows the rollback.
    const hadMoved = ran === undefined || isOwn(ran);
    return copy !== undefined && (isOwn(each) || listed === undefined || objects.isDropped?.(copy, hadMoved) !== true);
  };
  // Find the objects that the rollback applies to and that have moved out of the add-on.
  const left = objects.source.filter((each) => isCovered(each) && !isStillOwn(each));
  // A fix is declared a moment before its automatic pin is removed. A renamed add-on then runs under its new name.
  const restorable = left.map((each) => keysOf(each, objects)[0]).filter((key) => stored.has(key));
  const runsAs = isAutomatic ? namesOf(restorable.flatMap((key) => running.get(key) ?? [])) : aliases;
  // Unrelated files may have taken the former name.
  const isNewcomer = (each: Declared): boolean =>
    each.manifest.package === undefined && !isCovered(each) && !stored.has(keysOf(each, objects)[0]);
  const found = own.every(isNewcomer) ? newNamesOf(left, { ...objects, revision, size: stored.size }, runsAs) : [];
  // Such files may also be a fix that renames its objects, so the rename then needs more evidence.
  const isCertain = (name: string): boolean => aliases.includes(name) || count(left, name) === covers?.length;
  const renamed = own.length === 0 ? found : found.filter(isCertain);
  for (const each of left) moves.set(each, { addon, isKept: true });
  for (const each of objects.source)
    if (renamed.includes(addonOf(each.manifest)))
      moves.set(each, { addon, isKept: !isCovered(each), isRenamed: true, isMerged: hasMovedIn(each) });
  for (const each of copiesOf(declared, { ...objects, revision }))
    moves.set(each, { addon, isKept: true, isMerged: true });
  const movedIn = own.filter((each) => (renamed.length > 0 || hasMovedIn(each)) && !moves.has(each));
  const all = byKey(movedIn.length === 0 ? [] : revision.contents, objects);
  for (const each of movedIn)
    moves.set(each, { addon: undefined, isKept: true, before: all.get(keysOf(each, objects)[0]) });
}

/**
 * Finds the new names of a rolled-back add-on that is no longer declared. These are its successors, and every add-on that is
 * not in the revision and either received most of its objects, or consists mostly of them.
 *
 * `left` are the objects that moved out of the add-on. `size` is the number of objects that it has in the revision.
 * It may already run under one of its `aliases`, which is therefore not another add-on.
 */
function newNamesOf(
  left: readonly Declared[],
  { source, running, revision, size }: Objects & { readonly revision: Revision; readonly size: number },
  aliases: readonly string[],
): readonly string[] {
  const known = new Set(namesOf(revision.contents));
  const hasMost = (addon: string): boolean => 2 * count(left, addon) > Math.min(size, count(source, addon));
  const others = new Set([...known, ...namesOf(running).filter((addon) => !aliases.includes(addon))]);
  const moved = left.map(({ manifest }) => manifest);
  const parts = [...new Set(namesOf(left))].filter((addon) => !known.has(addon) && hasMost(addon));
  return [...successorsOf({ size, moved, others }), ...parts];
}

/**
 * Finds the objects of a rolled-back add-on (`own`) in copies of its files. A rename that copies first and deletes later
 * leaves such a copy. It is an add-on that the revision lacks, and that has most of the rolled-back objects and no others.
 */
function copiesOf(
  own: ReadonlyMap<string, Declared>,
  objects: Objects & { readonly revision: Revision },
): readonly Declared[] {
  const { source, revision } = objects;
  const twins = source.filter((each) => {
    const original = each.manifest.package === undefined ? own.get(keysOf(each, objects)[0]) : undefined;
    return original !== undefined && addonOf(original.manifest) !== addonOf(each.manifest);
  });
  const isCopy = (addon: string): boolean =>
    count(twins, addon) === count(source, addon) &&
    2 * count(twins, addon) > own.size &&
    count(revision.contents, addon) === 0;
  const copies = [...new Set(namesOf(twins))].filter(isCopy);
  return twins.filter(({ manifest }) => copies.includes(addonOf(manifest)));
}

function count(all: readonly Declared[], addon: string): number {
  return namesOf(all).filter((each) => each === addon).length;
}

function namesOf(all: readonly Declared[]): readonly string[] {
  return all.map(({ manifest }) => addonOf(manifest));
}

/**
 * Maps each renamed folder or file to its former name. It counts as renamed in two cases:
 * - `moves` assigns all of its objects to the same rolled-back add-on.
 * - It has no objects, for example because of a syntax error, and was that add-on's name at the time of the rollback.
 */
export function pinnedNames(
  { decisions, moves }: { readonly decisions: Decisions; readonly moves: Moves },
  source: readonly Declared[],
): ReadonlyMap<string, string | undefined> {
  const names = new Map<string, string | undefined>();
  const aliases = [...aliasesIn(decisions)].filter(([alias]) => addonNamed(alias, []).kind !== "package");
  if (moves.size + aliases.length === 0) return names;
  for (const each of source.filter(({ manifest }) => manifest.package === undefined)) {
    const [name, pinned] = [addonOf(each.manifest), moves.get(each)?.addon];
    names.set(name, names.has(name) && names.get(name) !== pinned ? undefined : pinned);
  }
  return new Map([...aliases, ...names]);
}

/** Maps the other names that a pinned add-on has had (`Pin.aliases`) to the name of its pin. */
function aliasesIn({ all }: Decisions): ReadonlyMap<string, string> {
  return new Map(
    [...all].flatMap(([addon, { version }]) =>
      version.kind === "revision" ? (version.aliases ?? []).map((alias) => [alias, addon] as const) : [],
    ),
  );
}

/** Whether `version` belongs to a rollback that lists the object. */
function isListedBy(version: Version | undefined, each: Declared, scopes: Scopes): boolean {
  return version?.kind === "revision" && keysOf(each, scopes).some((key) => version.covers?.includes(key));
}

/** The objects that the engine reconciles: from the revision for rolled-back add-ons, and from the source for all others. */
export function declaredOf(decisions: Decisions, moves: Moves, objects: Objects): readonly Declared[] {
  const { source } = objects;
  const revisions = decisions.revisions();
  if (revisions.length === 0) return source;
  const revisionOf = (addon: string, each: Declared): Revision | undefined => {
    const { version } = decisions.of(addon);
    // An automatic rollback does not revert CRDs, because no user has reviewed the rollback.
    return version.kind === "revision" && !(version.isAutomatic && isCrd(each)) ? version.revision : undefined;
  };
  const fromSource = (each: Declared, moved: Move | undefined): Declared =>
    decisions.of(moved?.addon).version.kind === "revision" ? underPinnedName(each, moved) : each;
  // While the whole set is pinned too, its revision may have a pinned add-on under another name. The add-on's own pin wins.
  const aliases = aliasesIn(decisions);
  const ownerOf = (each: Declared): string => {
    const [name, pinned] = [addonOf(each.manifest), aliases.get(addonOf(each.manifest))];
    return pinned !== undefined && isListedBy(decisions.of(pinned).version, each, objects) ? pinned : name;
  };
  const offered = revisions
    .toSorted((a, b) => a.revision - b.revision)
    .flatMap((revision) => revision.contents.filter((each) => revisionOf(ownerOf(each), each) === revision));
  const stored = revisions.length === 1 ? offered : onePerObject(offered, decisions, objects);
  const [restored, running] = [byKey(stored, objects), lastApplied(objects)];
  const contents = new Map(revisions.map((revision) => [revision, byKey(revision.contents, objects)]));
  const versionOf = (each: Declared): Declared | undefined => {
    const [[key], addon, moved] = [keysOf(each, objects), addonOf(each.manifest), moves.get(each)];
    // The rollback that the object was assigned to may just have ended, replaced by one under the add-on's new name.
    const revision = revisionOf(moved?.addon ?? addon, each) ?? revisionOf(addon, each);
    if (revision === undefined) return fromSource(each, moved);
    if (restored.has(key)) return undefined;
    // A rollback removes only the objects that the reverted change introduced. All others stay as they are applied.
    const isInRevision = contents.get(revision)?.has(key) === true;
    if (moved?.isKept !== true && !isInRevision) return undefined;
    const ran = running.get(key);
    if (ran === undefined) return isInRevision ? underPinnedName(each, moved) : undefined;
    const { version } = decisions.of(moved?.addon ?? addon);
    // If the rollback does not list its objects, keep the applied manifest (`ran`). Only that manifest still names the
    // object's former add-on, so replacing it would erase the evidence that the object has moved.
    const isListed = version.kind === "revision" && version.covers !== undefined;
    return (isListed || isInRevision) && !staysPinned(ran, moved, isInRevision) ? afterMove(ran, each, moved) : ran;
  };
  const following = withoutRepeats(
    source.map((each) => [each, versionOf(each)]),
    objects,
  );
  // The objects that already have a manifest. A revision's copy of such an object is skipped below. For example, an object
  // that moved to another add-on before the rollback keeps that add-on's manifest.
  const taken = byKey(following, objects);
  // An applied object may have moved into a rolled-back add-on, and then disappeared from the source through a removal or a
  // file error. Keep such an object as it is applied.
  const movedIn = [...byKey(objects.running, objects)].flatMap(([key, ran]) => {
    const addon = ownerOf(ran);
    const [revision, { version }] = [revisionOf(addon, ran), decisions.of(addon)];
    if (revision === undefined || taken.has(key) || restored.has(key)) return [];
    const covers = version.kind === "revision" ? version.covers : undefined;
    const isUnlisted = keysOf(ran, objects).every((each) => covers?.includes(each) === false);
    return isUnlisted || contents.get(revision)?.has(key) === true ? ran : [];
  });
  const inSource = byKey(source, objects);
  const own = withNewestCrds(stored, objects).flatMap((each) => {
    const [key] = keysOf(each, objects);
    return taken.has(key) ? [] : { ...each, restored: { replaces: inSource.get(key)?.manifest } };
  });
  return [...following, ...movedIn, ...own];
}

/**
 * Chooses one manifest for each object. Two rollbacks can restore the same object, if it belonged to a different add-on in
 * each of their revisions. The rollback that lists the object in `covers` wins. Otherwise the last manifest in `offered`
 * wins.
 */
function onePerObject(offered: readonly Declared[], decisions: Decisions, objects: Objects): readonly Declared[] {
  const isListed = (each: Declared): boolean => isListedBy(decisions.of(addonOf(each.manifest)).version, each, objects);
  const chosen = new Map<string, Declared>();
  for (const each of offered) {
    const [key] = keysOf(each, objects);
    const rival = chosen.get(key);
    if (rival === undefined || isListed(each) || !isListed(rival)) chosen.set(key, each);
  }
  return [...chosen.values()];
}

/**
 * Removes the duplicates that arise while an object is moving between two add-ons and both declare it. Each pair in
 * `versions` is `[manifest in the source, manifest chosen to be applied]`. Returns the chosen manifests.
 *
 * A chosen manifest is always kept if it is the source's own. Otherwise it is dropped if another pair provides the object.
 */
function withoutRepeats(
  versions: readonly (readonly [Declared, Declared | undefined])[],
  objects: Objects,
): readonly Declared[] {
  const taken = new Set(versions.flatMap(([each, version]) => (each === version ? keysOf(each, objects)[0] : [])));
  return versions.flatMap(([each, version]) => {
    if (version === undefined || version === each) return version ?? [];
    const [key] = keysOf(each, objects);
    return taken.has(key) || !taken.add(key) ? [] : version;
  });
}

/**
 * Whether an object stays under the name of its rolled-back add-on. Renaming or copying that add-on is no move. An object that
 * has moved out and that the revision lacks must leave: the rollback would delete it as soon as its new file is missing.
 */
function staysPinned(ran: Declared, moved: Move | undefined, isInRevision: boolean): boolean {
  return (
    addonOf(ran.manifest) === moved?.addon && (isInRevision || moved.isRenamed === true || moved.isMerged === true)
  );
}

/**
 * Returns an object that keeps its applied content (`ran`), as a part of the add-on that has `declared` it now. Under its
 * former add-on, it would count as a version of that add-on even after the rest was removed.
 */
function afterMove(ran: Declared, declared: Declared, moved: Move | undefined): Declared {
  const [before, after] = [ran.manifest, declared.manifest];
  // Compare the contents too, because an object's digest changes if it moves into or out of a package.
  const isSame =
    before.digest === after.digest ||
    (ran.mode === declared.mode && contentDigestOf(before, "") === contentDigestOf(after, ""));
  if (isSame) return underPinnedName(declared, moved);
  if (after.package !== undefined) return ran;
  return underPinnedName({ mode: ran.mode, manifest: inPlaceOf(after, before) }, moved);
}

/**
 * If a rolled-back add-on was renamed, gives an object that the rollback does not restore the former name too: one that has
 * moved in, or a CRD. Otherwise the add-on would run under both names.
 */
function underPinnedName(declared: Declared, moved: Move | undefined): Declared {
  if (moved?.isRenamed !== true || moved.addon === undefined || declared.manifest.package) return declared;
  const { manifest } = declared;
  const file = moved.addon.endsWith("/") ? moved.addon + basename(manifest.origin.file) : moved.addon;
  return { ...declared, manifest: { ...manifest, origin: { ...manifest.origin, file } } };
}

/**
 * During a rollback of a package, keeps the CRDs that were rendered from the source instead of restoring those from the
 * revision. Existing custom resources may already use the newer fields.
 */
function withNewestCrds(stored: readonly Declared[], objects: Objects): readonly Declared[] {
  const packages = new Set(stored.flatMap(({ manifest }) => manifest.package?.name ?? []));
  const newest = objects.source.filter((each) => isCrd(each) && packages.has(each.manifest.package?.name ?? ""));
  const replaced = byKey(newest, objects);
  return [...stored.filter((each) => !replaced.has(keysOf(each, objects)[0])), ...newest];
}

function isCrd({ manifest }: Declared): boolean {
  return manifest.kind === "CustomResourceDefinition";
}

/**
 * Returns the two possible keys of an object, with and without a namespace. The first is right as far as the scope of its kind
 * is known: use it to check whether two manifests declare the same object. A stored key may be either.
 */
export function keysOf({ manifest }: Declared, { defaultNamespace, clusterScoped }: Scopes): readonly [string, string] {
  const [{ group, kind }, { name }] = [groupVersionKindOf(manifest), manifest];
  const namespaced = refKey({ group, kind, namespace: namespaceOf(manifest) ?? defaultNamespace, name });
  const bare = refKey({ group, kind, namespace: "", name });
  return clusterScoped?.has(groupKindKey({ group, kind })) ? [bare, namespaced] : [namespaced, bare];
}

/** The last applied manifest of each object that exists, by key. */
export function lastApplied(objects: Objects): ReadonlyMap<string, Declared> {
  return byKey([...(objects.leaving ?? []), ...objects.running], objects);
}

function byKey(declared: readonly Declared[], objects: Objects): ReadonlyMap<string, Declared> {
  return new Map(declared.map((each) => [keysOf(each, objects)[0], each]));
}
