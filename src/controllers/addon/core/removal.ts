// The prune rules that depend on the life cycle. The rules about the cluster run after them: see `ClusterView.isHeld`.
import { fallbackOf } from "./rollback.ts";
import { isFrozen, isObjectPaused, type Named, named, pinOf, type Situation } from "./situation.ts";
import { type AddonName, activeOf, entryAt, type Item, type ObjectKey } from "./state.ts";
import { isApplied, isChanging, isKnown, isMentioned, isRejected, runsItsFiles, wantedOf } from "./wanted.ts";

/** Why a live object that no active version has is not deleted now. A confirmation overrides only `confirm` and `wait`. */
export interface Verdict {
  /** `keep` and `delay` both leave the object alone; a delay ends by itself. */
  readonly effect: "keep" | "orphan" | "delay" | "confirm" | "wait";
  /** Its name in docs/reference/prune.md. */
  readonly rule: string;
  /** The add-on that causes it. */
  readonly addon?: AddonName | undefined;
}

/** An object without a removal or an item is no longer in the inventory, or never was. */
interface Removed {
  readonly key: ObjectKey;
  readonly item: Item | undefined;
  readonly owner: Named | undefined;
  /** The rollback of its owner deletes it, although that owner's files may declare it. */
  readonly isUndone: boolean;
  /** The add-ons whose files have a say. */
  readonly others: readonly Named[];
}

type Rule = (situation: Situation, removed: Removed) => Verdict | undefined;

const FIRM: readonly Rule[] = [ifDeclared, ifPaused, ifOrphaned, ifEnsureExists, ifUnread, ifJustLeft];
const CONFIRMABLE: readonly Rule[] = [
  ifUnknown,
  ifProtected,
  ifOmittedForApis,
  ifRollbackData,
  ifChangeIncomplete,
  ifUnhealthy,
];

/** The first rule that keeps an object. It costs one look-up for each add-on, and reads only the add-ons of its change. */
export function verdictOn(situation: Situation, key: ObjectKey): Verdict | undefined {
  const removed = removedOf(situation, key);
  for (const rule of isConfirmed(situation, key) ? FIRM : [...FIRM, ...CONFIRMABLE]) {
    const verdict = rule(situation, removed);
    if (verdict !== undefined) return verdict;
  }
  return undefined;
}

/** Names one removal of one object. Revisions start again after lost state, but generations do not. */
export function confirmationOf({ state, cluster }: Situation, key: ObjectKey): string {
  const removal = state.inventory.get(key)?.removal;
  return [cluster.uidOf(key), removal?.revision, removal?.generation ?? state.generation].join("/");
}

/** Whether a user has confirmed this removal of the object. */
export function isConfirmed(situation: Situation, key: ObjectKey): boolean {
  return situation.requests.confirmed.has(confirmationOf(situation, key));
}

function removedOf(situation: Situation, key: ObjectKey): Removed {
  const item = situation.state.inventory.get(key);
  const owner = named(situation.state, item?.addon);
  const all = [...situation.state.addons].map(([name, addon]) => ({ name, addon }));
  if (item === undefined || owner === undefined || !isUndone(situation, owner, item))
    return { key, item, owner, isUndone: false, others: all };
  const isRolledBackToo = (name: AddonName): boolean =>
    followsSetPin(situation, owner.name) ? pinOf(situation, name) !== undefined : name === owner.name;
  return { key, item, owner, isUndone: true, others: all.filter(({ name }) => !isRolledBackToo(name)) };
}

/** A rollback deletes what was created after its target. Only a rollback of the set also deletes what has moved in. */
function isUndone(situation: Situation, owner: Named, item: Item): boolean {
  const target = rolledBackTo(situation, owner);
  return (
    target !== undefined &&
    isCreatedAfter(item, target) &&
    (item.hasMoved !== true || followsSetPin(situation, owner.name))
  );
}

function isCreatedAfter({ wasCreated, since }: Item, revision: number): boolean {
  return wasCreated && since > revision;
}

function followsSetPin({ requests }: Situation, name: AddonName): boolean {
  return requests.setPin !== undefined && !requests.pins.has(name);
}

function rolledBackTo(situation: Situation, owner: Named): number | undefined {
  const { name, addon } = owner;
  const pin = pinOf(situation, name);
  if (pin !== undefined) return entryAt(addon, pin)?.version.id === activeOf(addon).id ? pin : undefined;
  return isRejected(situation, owner) ? addon.history.at(-1)?.restores : undefined;
}

function ifDeclared(situation: Situation, { key, others }: Removed): Verdict | undefined {
  const declarer = others.find((other) => isInFiles(situation, other, key))?.name ?? holderOf(situation, key);
  return declarer === undefined ? undefined : { effect: "keep", rule: "delayed", addon: declarer };
}

function isInFiles(situation: Situation, subject: Named, key: ObjectKey): boolean {
  return wantedOf(situation, subject)?.manifests.members.has(key) === true;
}

/** The add-on whose pinned version has the object, or whose active version shares it. */
function holderOf(situation: Situation, key: ObjectKey): AddonName | undefined {
  for (const [name, addon] of situation.state.addons) {
    const pin = pinOf(situation, name);
    const pinned = pin === undefined ? undefined : entryAt(addon, pin)?.version;
    if ((pinned ?? activeOf(addon)).manifests.members.has(key)) return name;
  }
  return undefined;
}

function ifPaused(situation: Situation, { key, item, owner }: Removed): Verdict | undefined {
  const isPaused =
    isObjectPaused(situation, key, item?.member) || (owner !== undefined && isFrozen(situation, owner.name));
  return isPaused ? { effect: "keep", rule: "paused", addon: owner?.name } : undefined;
}

function ifOrphaned(_: Situation, { item }: Removed): Verdict | undefined {
  return item?.removal?.cause === "unmanaged" ? { effect: "orphan", rule: "unmanaged" } : undefined;
}

function ifEnsureExists(_: Situation, { item }: Removed): Verdict | undefined {
  return item?.member?.isEnsureExists === true ? { effect: "keep", rule: "ensure-exists" } : undefined;
}

/** Any add-on that is unread or unrendered may declare an object that is in no inventory. */
function ifUnread(situation: Situation, { item, others }: Removed): Verdict | undefined {
  const unread = item === undefined ? others.find((other) => !isKnown(situation, other)) : undefined;
  return unread && { effect: "keep", rule: "package-not-rendered", addon: unread.name };
}

function ifJustLeft(situation: Situation): Verdict | undefined {
  return isChanging(situation) ? { effect: "delay", rule: "just-left" } : undefined;
}

function ifUnknown(_: Situation, { item }: Removed): Verdict | undefined {
  return item === undefined ? { effect: "confirm", rule: "not-confirmed" } : undefined;
}

function ifProtected(_: Situation, { item }: Removed): Verdict | undefined {
  return item?.isProtected === true ? { effect: "confirm", rule: "not-confirmed" } : undefined;
}

function ifOmittedForApis(_: Situation, { item }: Removed): Verdict | undefined {
  return item?.removal?.cause === "apis" ? { effect: "confirm", rule: "package-hold" } : undefined;
}

function ifRollbackData(_: Situation, { item, isUndone }: Removed): Verdict | undefined {
  const role = item?.member?.role;
  const isData = role === "crd" || role === "namespace" || role === "volume";
  return isUndone && isData ? { effect: "confirm", rule: "rollback-data" } : undefined;
}

function ifChangeIncomplete(situation: Situation, removed: Removed): Verdict | undefined {
  const { owner, others } = removed;
  if (owner !== undefined && !isOwnerApplied(situation, owner))
    return { effect: "wait", rule: "change-incomplete", addon: owner.name };
  const awaited = others.find((other) => isInvolved(other, removed) && !hasFinished(situation, other, removed));
  if (awaited === undefined) return undefined;
  return {
    effect: "wait",
    rule: isKnown(situation, awaited) ? "change-incomplete" : "package-not-rendered",
    addon: awaited.name,
  };
}

function isOwnerApplied(situation: Situation, { addon }: Named): boolean {
  return isApplied(situation, addon);
}

/** An older failure elsewhere delays nothing. */
function isInvolved(other: Named, { key, item }: Removed): boolean {
  return other.name === item?.addon || isEditedSince(other, item) || mentions(other, key);
}

function isEditedSince({ addon }: Named, item: Item | undefined): boolean {
  return addon.lastEdit >= (item?.removal?.generation ?? 0);
}

function mentions({ addon }: Named, key: ObjectKey): boolean {
  return isMentioned(addon, key);
}

/** A pinned add-on will not run its files, and a rollback does not wait for upgrades. Both only need to know what is declared. */
function hasFinished(situation: Situation, other: Named, { isUndone }: Removed): boolean {
  return isUndone || pinOf(situation, other.name) !== undefined
    ? isKnown(situation, other)
    : runsItsFiles(situation, other);
}

/** An automatic rollback must find the objects of the version to which it returns. */
function ifUnhealthy(situation: Situation, { key, owner }: Removed): Verdict | undefined {
  if (owner === undefined || owner.addon.history.at(-1)?.wasHealthy === true) return undefined;
  const isNeeded = fallbackOf(situation, owner)?.version.manifests.members.has(key) === true;
  return isNeeded ? { effect: "wait", rule: "upgrade-not-healthy", addon: owner.name } : undefined;
}
