// Follows one add-on through the stored revisions, including renames.

import { addedSince, matchingAddons } from "../../controllers/addon/index.ts";
import { ifForbidden, isKeelsonError, KeelsonError } from "../../errors/index.ts";
import {
  type AddonChange,
  type AddonChanges,
  addonOfEntry,
  addonsOf,
  changesByAddon,
  ifUnreadable,
  isFromOtherAddon,
  isNewVersion,
  type Members,
  type RevisionSummary,
  readMembers,
  renamedAddons,
} from "../../history/index.ts";
import { isLongRunning, parseRefKey } from "../../object/index.ts";
import { findAddon, requireAddon } from "../status/addon-name.ts";
import { readListedName } from "../status/listed-addon.ts";
import { controlOf, type HistoryPorts, readUnrecorded, storeOf } from "./history-ports.ts";
import { hasRun } from "./stored-version.ts";

/** An add-on in one revision. */
export interface AddonInRevision {
  readonly summary: RevisionSummary;
  /** The add-on's name in this revision. */
  readonly name: string;
  /** The add-on's objects in this revision. */
  readonly members: Members;
  /** The objects of all add-ons. */
  readonly all: Members;
  /** Undefined if the add-on's version is the same as in the previous stored revision. */
  readonly change: AddonChange | undefined;
  /** True if no other add-on has changed since the previous stored revision. */
  readonly isAlone: boolean;
  /** True if the previous stored revision cannot be read. */
  readonly followsDamaged?: boolean;
}

/** The history of an add-on. */
export interface Lineage {
  /** The add-on's most recent name. */
  readonly addon: string;
  /** One entry for each readable revision, oldest first. Omits those in which another add-on had the name. */
  readonly stored: readonly AddonInRevision[];
}

/**
 * Builds an add-on's history from each revision's index (its list of objects). Rejects with `NotFound` if no revision has
 * the add-on. `place` describes the revisions in that error message.
 */
export async function readLineage(
  ports: HistoryPorts,
  revisions: readonly RevisionSummary[],
  { text, place = "the history" }: { readonly text: string; readonly place?: string },
): Promise<Lineage> {
  const read = await readMembers(storeOf(ports), revisions, ports.signal);
  const steps = read.map((each, at) => ({
    ...each,
    changes: changesByAddon(read[at - 1]?.all ?? new Map(), each.all),
  }));
  const names = read.flatMap(({ all }) => [...addonsOf(all)]);
  // Try former names last. Otherwise `web` would be ambiguous once `web.yaml` has become `web/`.
  const former = new Set(steps.flatMap(({ changes }) => [...changes.values()].map(({ formerName }) => formerName)));
  const newest = addonsOf(read.at(-1)?.all ?? new Map());
  const current = names.filter((name) => name === text || newest.has(name) || !former.has(name));
  const latestName = (earlier: string): string =>
    steps
      .slice(read.findLastIndex(({ all }) => addonsOf(all).has(earlier)) + 1)
      .reduce(
        (name, { changes }) => [...changes].find(([, { formerName }]) => formerName === name)?.[0] ?? name,
        earlier,
      );
  // Several former names of one add-on are one match.
  const matches = new Map(matchingAddons(text, new Set(names)).map((name) => [latestName(name), name]));
  const found = findAddon(text, current) ?? findAddon(text, matches.values());
  const hidden = findAddon(
    text,
    revisions.flatMap(({ incomplete = [] }) => incomplete),
  );
  if (found === undefined && hidden !== undefined) {
    const message = `${place} has no add-on ${hidden}, because an error hid its objects: fix its files (keelson status ${hidden})`;
    throw new KeelsonError("NotFound", message, { disposition: "user" });
  }
  const addon = latestName(found ?? requireAddon(await readListedName(ports, text), names, place));
  const stored: AddonInRevision[] = [];
  let name = addon;
  for (const [at, { summary, all, changes, followsDamaged }] of [...steps.entries()].toReversed()) {
    const [own, change] = [name, changes.get(name)];
    const members = new Map([...all].filter(([, entry]) => addonOfEntry(entry) === own));
    const isAlone = [...changes].every(([other, each]) => other === own || !isNewVersion(each));
    const upgrade = isNewVersion(change) ? change : changeOfInput(own, steps[at - 1]?.summary, summary);
    const each = { summary, name, members, all, change: upgrade, isAlone, followsDamaged };
    stored.unshift(each);
    if (isNameOfOther(stored, changes, steps[at - 1]?.all)) break;
    name = change?.formerName ?? (change?.added === members.size ? nameBefore(each, read.slice(0, at)) : name);
  }
  return { addon, stored };
}

/**
 * Whether the add-on's name belonged to another add-on before the first of these revisions. That revision then renames the
 * other add-on, which has none of the objects that this one is installed with.
 */
function isNameOfOther(
  stored: readonly AddonInRevision[],
  changes: AddonChanges,
  before: Members = new Map(),
): boolean {
  const name = stored[0]?.name;
  if (![...changes.values()].some(({ formerName }) => formerName === name)) return false;
  const keys = [...(stored.find(({ members }) => members.size > 0)?.members.keys() ?? [])];
  return keys.length > 0 && !keys.some((key) => before.has(key) && !key.startsWith("Namespace/"));
}

/** The names that an add-on has had in these revisions, unless another add-on has taken them since. */
export function namesIn(stored: readonly AddonInRevision[]): readonly string[] {
  const newest = stored.at(-1);
  const taken = addonsOf(newest?.all ?? new Map());
  return [...new Set(stored.map(({ name }) => name))].filter((name) => name === newest?.name || !taken.has(name));
}

/**
 * The name that an add-on had when it was last installed. It may have returned under another name. That requires that the
 * two share most of their objects, or have the same workloads, because an unrelated replacement can have a few of the same.
 */
export function nameBefore(
  { name, members, all }: Pick<AddonInRevision, "name" | "members" | "all">,
  earlier: readonly { readonly all: Members }[],
): string {
  const keys = [...members.keys()].filter((key) => !key.startsWith("Namespace/"));
  // Skip revisions in which other add-ons have a few of the objects. They may have had those while this one was removed.
  const hadCore = ({ all }: (typeof earlier)[number]): boolean => {
    const present = keys.filter((key) => all.has(key));
    const isOwn = present.flatMap((key) => all.get(key) ?? []).some((entry) => addonOfEntry(entry) === name);
    return isOwn || 2 * present.length > members.size || present.some((key) => isLongRunning(parseRefKey(key)));
  };
  const last = earlier.findLast(hadCore)?.all ?? new Map();
  const [former] = [...renamedAddons(last, all)].find(([, addon]) => addon === name) ?? [];
  const had = [...last].flatMap(([key, entry]) => (addonOfEntry(entry) === former ? key : []));
  const shared = keys.filter((key) => had.includes(key)).length;
  const [before, after] = [had, keys].map((each) =>
    each
      .filter((key) => isLongRunning(parseRefKey(key)))
      .sort()
      .join(),
  );
  const isSame = 2 * shared > Math.max(had.length, members.size) || (before !== "" && before === after);
  return former !== undefined && isSame ? former : name;
}

/**
 * Whether a chart's input (its files and values) differs between these revisions, judging by the input's digest. Ignores
 * revisions from earlier Keelson releases, which did not store that digest.
 */
export function hasOtherInput(name: string, ...summaries: readonly (RevisionSummary | undefined)[]): boolean {
  return new Set(summaries.flatMap((each) => each?.inputs?.[name] ?? [])).size > 1;
}

/**
 * Returns an `AddonChange` with no objects if the chart's input (its files and values) has changed. This makes the history
 * show an upgrade that changed none of the add-on's objects, for example because only the chart's hooks differ.
 */
function changeOfInput(
  name: string,
  before: RevisionSummary | undefined,
  after: RevisionSummary,
): AddonChange | undefined {
  return hasOtherInput(name, before, after)
    ? { added: 0, changed: 0, removed: [], files: [`package ${name}`] }
    : undefined;
}

/**
 * Whether `stored[at]` has only a chart's Namespace and CRDs, which are applied before the chart is installed. Such a revision
 * is not a version of the add-on.
 */
export function precedesInstallation(stored: readonly AddonInRevision[], at: number): boolean {
  const [own, ...later] = stored.slice(at);
  if (own === undefined || own.members.size === 0 || own.summary.renders?.[own.name] !== undefined) return false;
  return !hasRun(own.members) && later.some(({ members }) => hasRun(members));
}

/** The names and objects that the rollback of one add-on covers. */
export interface RollbackScope {
  /** The add-on's name in the target revision. */
  readonly addon: string;
  /** The other names that the add-on has had since the target revision. */
  readonly aliases: readonly string[];
  /**
   * The keys of the add-on's objects in the target revision or the newest revision, of those added since, and of those that
   * its current pin covers. Objects that have moved from or to another add-on are excluded.
   */
  readonly objects: readonly string[];
}

/**
 * Finds the names and objects that a rollback of the add-on to `revision` affects. Reads that revision and all later ones.
 * Rejects with `NotFound` if `revision` lacks the add-on, and with `Refused` if the add-on was not installed yet.
 */
export async function readRollbackScope(ports: HistoryPorts, text: string, revision: number): Promise<RollbackScope> {
  const place = `revision ${revision}`;
  // Read this before the revisions. If a revision is stored in between, that revision has the added objects.
  const unrecorded = await readUnrecorded(ports);
  const revisions = await storeOf(ports).list(ports.signal);
  const since = revisions.filter((each) => each.revision >= revision);
  const { stored } = await readLineage(ports, since, { text, place }).catch(async (error: unknown) => {
    // The add-on may have had this name only in earlier revisions.
    const whole =
      isKeelsonError(error, "NotFound") && (await readLineage(ports, revisions, { text }).catch(ifUnreadable));
    if (!whole) throw error;
    return readLineage(ports, since, { text: whole.addon, place });
  });
  const [target, newest] = [stored[0], stored.at(-1)];
  const known = target === undefined ? [] : [...addonsOf(target.all)];
  const addon = requireAddon(target?.members.size ? target.name : text, known, place);
  if (precedesInstallation(stored, 0)) {
    const message = `${addon} was not installed yet in ${place}, so a rollback would uninstall it: name a revision from keelson history ${addon}`;
    throw new KeelsonError("Refused", message, { object: place });
  }
  const [names, { pins = [], setPin }] = [namesIn(stored), (await controlOf(ports).catch(ifForbidden)) ?? {}];
  // A pin is stored under the name in its revision, and would replace that of the add-on which has this name now.
  if (!names.includes(addon) && pins.some((pin) => pin.addon === addon)) {
    const message = `${text} was named ${addon} in ${place}, and the add-on that has this name now is rolled back: revert the files of ${text}, or run keelson resume ${addon} first`;
    throw new KeelsonError("Refused", message, { object: place });
  }
  const isOfOther = (key: string, { all, members }: AddonInRevision): boolean => all.has(key) && !members.has(key);
  // Restore the target revision's objects, except those that now belong to another add-on. If this add-on has no objects in
  // the newest revision, restore them all. The "other" add-on may then be this one under a new name, and a rollback under
  // the old name must still work.
  const restored = [...(target?.members.keys() ?? [])].filter(
    (key) => !newest?.members.size || !isOfOther(key, newest),
  );
  const added = addedSince(newest?.summary.revision, unrecorded).flatMap(([name, key]) =>
    name === newest?.name && !newest.all.has(key) ? key : [],
  );
  // A leaving object was removed by an edit, so its prune goes on waiting for that edit. A pinned set has restored it instead.
  const current = [...(newest?.members ?? [])].flatMap(([key, { isLeaving }]) => (isLeaving && !setPin ? [] : key));
  // The pin that this one replaces also covers the objects that it has deleted, and the leaving ones that it has restored.
  const covered = pins
    .flatMap((pin) => (names.includes(pin.addon ?? "") ? (pin.objects ?? []) : []))
    .filter((key) => newest === undefined || !isOfOther(key, newest));
  // Roll back the add-on's current objects too, except those that moved here from another add-on.
  const undone = [...current, ...added, ...covered].filter((key) => !isFromOtherAddon(key, stored));
  const aliases = names.filter((name) => name !== addon);
  return { addon, aliases, objects: [...new Set([...restored, ...undone])].sort() };
}
