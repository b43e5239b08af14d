// The prune rules that depend on the life cycle. The rules about the cluster run after them: see `ClusterView.isHeld`.
import { isEmptied } from "./lag.ts";
import { fallbackOf } from "./rollback.ts";
import { isFrozen, isObjectPaused, type Named, named, pinOf, type Situation } from "./situation.ts";
import { type AddonName, activeOf, entryAt, type Item, type ObjectKey } from "./state.ts";
import { Survey } from "./survey.ts";
import { isChanging, isRejected } from "./wanted.ts";

/** Why a live object that no active version has is not deleted now. A confirmation overrides only `confirm` and `wait`. */
export interface Verdict {
  /** `keep` and `delay` both leave the object alone; a delay ends by itself. */
  readonly effect: "keep" | "orphan" | "delay" | "confirm" | "wait";
  /** Its name in docs/reference/prune.md. */
  readonly rule: string;
  /** The add-on that causes it. */
  readonly addon?: AddonName | undefined;
  /** The entry of `State.suspects` that causes it. */
  readonly suspect?: string;
}

/** An object without an item is no longer in the inventory, or never was. */
interface Removed {
  readonly key: ObjectKey;
  readonly item: Item | undefined;
  readonly owner: Named | undefined;
  /** The rollback of its owner deletes it, although that owner's files may declare it. */
  readonly isUndone: boolean;
  /** Whether an add-on's files have a say. */
  readonly hasSay: (other: Named) => boolean;
}

type Rule = (situation: Situation, removed: Removed, survey: Survey) => Verdict | readonly Verdict[] | undefined;

const FIRM: readonly Rule[] = [ifDeclared, ifPaused, ifOrphaned, ifEnsureExists, ifUnread, ifJustLeft];
const CONFIRMABLE: readonly Rule[] = [
  ifSuspected,
  ifDoubted,
  ifUnknown,
  ifProtected,
  ifOmittedForApis,
  ifRollbackData,
  ifChangeIncomplete,
  ifUnhealthy,
];

/** The first rule that keeps an object, and that no confirmation has overridden. */
export function verdictOn(
  situation: Situation,
  key: ObjectKey,
  survey: Survey = new Survey(situation),
): Verdict | undefined {
  return verdictsOf(survey, key, isConfirmed(situation, key) ? FIRM : [...FIRM, ...CONFIRMABLE])[0];
}

/** Every rule that keeps an object, whether or not a user has confirmed its deletion. */
export function verdictsOn(survey: Survey, key: ObjectKey): readonly Verdict[] {
  return verdictsOf(survey, key, [...FIRM, ...CONFIRMABLE]);
}

function verdictsOf(survey: Survey, key: ObjectKey, rules: readonly Rule[]): readonly Verdict[] {
  const removed = removedOf(survey.situation, key);
  return rules.flatMap((rule) => rule(survey.situation, removed, survey) ?? []);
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
  if (item === undefined || owner === undefined || !isUndone(situation, owner, item))
    return { key, item, owner, isUndone: false, hasSay: () => true };
  const isRolledBackToo = (name: AddonName): boolean =>
    followsSetPin(situation, owner.name) ? pinOf(situation, name) !== undefined : name === owner.name;
  return { key, item, owner, isUndone: true, hasSay: ({ name }) => !isRolledBackToo(name) };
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

function ifDeclared(_: Situation, { key, hasSay }: Removed, survey: Survey): Verdict | undefined {
  const declarer = survey.declarersOf(key).find(hasSay) ?? survey.holdersOf(key)[0];
  return declarer && { effect: "keep", rule: "delayed", addon: declarer.name };
}

function ifPaused(situation: Situation, { key, item, owner }: Removed): Verdict | undefined {
  const isPaused =
    isObjectPaused(situation, key, item?.member) || (owner !== undefined && isFrozen(situation, owner.name));
  return isPaused ? { effect: "keep", rule: "paused", addon: owner?.name } : undefined;
}

function ifOrphaned(_: Situation, { item }: Removed): Verdict | undefined {
  return item?.removal?.cause === "unmanaged" ? { effect: "orphan", rule: "unmanaged", addon: item.addon } : undefined;
}

function ifEnsureExists(_: Situation, { item }: Removed): Verdict | undefined {
  return item?.member?.isEnsureExists === true ? { effect: "keep", rule: "ensure-exists" } : undefined;
}

/** Any add-on that is unread or unrendered may declare an object that is in no inventory. */
function ifUnread(_: Situation, { item }: Removed, survey: Survey): readonly Verdict[] {
  const unread = item === undefined ? survey.unknown : [];
  return unread.map(({ name }) => ({ effect: "keep", rule: "package-not-rendered", addon: name }));
}

function ifJustLeft(situation: Situation): Verdict | undefined {
  return isChanging(situation) ? { effect: "delay", rule: "just-left" } : undefined;
}

/** The object may have moved into a file that is empty or unreadable, unless that problem is older than the removal. */
function ifSuspected({ state }: Situation, { item, isUndone }: Removed): Verdict | undefined {
  const removedIn = item?.removal?.generation ?? 0;
  const [suspect] = Object.entries(state.suspects ?? {}).find(([, since]) => since >= removedIn) ?? [];
  return suspect === undefined || isUndone ? undefined : { effect: "wait", rule: "doubtful-source", suspect };
}

/** Files that follow an empty source, or another one, may be the wrong ones. A rollback does not depend on them. */
function ifDoubted(situation: Situation, { item, isUndone }: Removed): Verdict | undefined {
  const { doubt } = situation.state;
  const isDoubted = isEmptied(situation) || (item?.removal?.generation ?? Infinity) <= (doubt?.generation ?? -1);
  return isDoubted && !isUndone ? { effect: "confirm", rule: "doubtful-source" } : undefined;
}

function ifUnknown(_: Situation, { item }: Removed): Verdict | undefined {
  return item === undefined ? { effect: "confirm", rule: "not-confirmed" } : undefined;
}

function ifProtected(_: Situation, { item }: Removed): Verdict | undefined {
  return item?.isProtected === true ? { effect: "confirm", rule: "not-confirmed" } : undefined;
}

function ifOmittedForApis(_: Situation, { item }: Removed): Verdict | undefined {
  return item?.removal?.cause === "apis" ? { effect: "confirm", rule: "package-hold", addon: item.addon } : undefined;
}

function ifRollbackData(_: Situation, { item, isUndone }: Removed): Verdict | undefined {
  const role = item?.member?.role;
  const isData = role === "crd" || role === "namespace" || role === "volume";
  return isUndone && isData ? { effect: "confirm", rule: "rollback-data" } : undefined;
}

/** One verdict for each add-on that the object waits for. An older failure elsewhere delays nothing. */
function ifChangeIncomplete(situation: Situation, removed: Removed, survey: Survey): readonly Verdict[] {
  const { key, item, owner, hasSay } = removed;
  const edited = survey.unfinishedSince(item?.removal?.generation ?? 0);
  const involved = [...(owner === undefined ? [] : [owner]), ...edited, ...survey.mentionersOf(key)];
  // A pinned add-on will not run its files, and a rollback does not wait for upgrades. Both only need to know what is declared.
  const hasFinished = (other: Named): boolean =>
    removed.isUndone || pinOf(situation, other.name) !== undefined ? survey.isKnown(other) : survey.hasRunFiles(other);
  const awaited = involved.filter((other) => hasSay(other) && !hasFinished(other));
  const rules = new Map(
    awaited.map((other) => [other.name, survey.isKnown(other) ? "change-incomplete" : "package-not-rendered"]),
  );
  if (owner !== undefined && !rules.has(owner.name) && !survey.wasApplied(owner))
    rules.set(owner.name, "change-incomplete");
  return [...rules].map(([addon, rule]) => ({ effect: "wait", rule, addon }));
}

/** An automatic rollback must find the objects of the version to which it returns. */
function ifUnhealthy(_: Situation, { key, owner }: Removed): Verdict | undefined {
  if (owner === undefined || owner.addon.history.at(-1)?.wasHealthy === true) return undefined;
  const isNeeded = fallbackOf(owner)?.version.manifests.members.has(key) === true;
  return isNeeded ? { effect: "wait", rule: "upgrade-not-healthy", addon: owner.name } : undefined;
}
