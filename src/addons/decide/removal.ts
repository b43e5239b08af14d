// The prune rules that depend on the life cycle, apart from an uninstall. See `prune.ts`.
import { isOverridable } from "../../engine/index.ts";
import { isAheadOfState, isEmptied, mustAccept } from "./lag.ts";
import { because, type Cause, type Verdict } from "./prune-causes.ts";
import { fallbackOf } from "./rollback.ts";
import { type Named, named, pinOf, type Situation } from "./situation.ts";
import { type AddonName, activeOf, type Item, isInstalled, type ObjectKey, renderOf, UNMANAGED } from "./state.ts";
import { waitsOnlyFor } from "./succession.ts";
import type { Survey } from "./survey.ts";
import { restoredAt } from "./trial.ts";
import { isChanging, isRejected } from "./wanted.ts";

/**
 * A live object that the engine does not reconcile. `item` is undefined if the object is no longer in the inventory, or
 * never was.
 */
interface Candidate {
  readonly key: ObjectKey;
  readonly item: Item | undefined;
  readonly owner: Named | undefined;
  /** The owning add-on, or else the package that the object's label names. */
  readonly labelled: Named | undefined;
  /** A rollback of the owning add-on deletes the object, although that add-on's files may declare the object. */
  readonly isUndone: boolean;
  /** Whether the files of the add-on `other` can keep the object from being deleted. */
  readonly hasSay: (other: Named) => boolean;
}

type Rule = (situation: Situation, candidate: Candidate, survey: Survey) => Verdict | readonly Verdict[] | undefined;

const OF_STATE: readonly Rule[] = [ifUnwritable, ifUnavailable, ifUnaccepted, ifOvertaken, ifJustLeft, ifLeaderIsNew];
/** The rules for an object that the active version of its add-on still has. */
const OF_MEMBER: readonly Rule[] = [ifRequestInvalid, ifActive, ifTaken, ifHidden, ...OF_STATE, ifOmittedForApis];
const OF_REMOVED: readonly Rule[] = [
  ifRequestInvalid,
  ifDeclared,
  ifOrphaned,
  ifUninstallPinned,
  ifHidden,
  ...OF_STATE,
  ifSuspected,
  ifDoubted,
  ifUnknown,
  ifProtected,
  ifSkipped,
  ifOmittedForApis,
  ifRollbackData,
  ifChangeIncomplete,
  ifUnhealthy,
];

/** The verdicts of all rules in this file that keep an object, whether or not a user has confirmed its deletion. */
export function removalVerdicts(survey: Survey, key: ObjectKey, label?: AddonName): readonly Verdict[] {
  const candidate = candidateOf(survey.situation, key, label);
  const rules = candidate.item !== undefined && candidate.item.removal === undefined ? OF_MEMBER : OF_REMOVED;
  return rules.flatMap((rule) => rule(survey.situation, candidate, survey) ?? []);
}

/** The first verdict that no confirmation has overridden. */
export function firstOpen(situation: Situation, key: ObjectKey, verdicts: readonly Verdict[]): Verdict | undefined {
  return verdicts.find((verdict) => !isOverridable(verdict) || !isConfirmed(situation, key));
}

/**
 * The id of one removal of one object. It includes the generation, because revision numbers start again after lost state
 * and generations do not.
 */
export function confirmationOf({ state, cluster }: Situation, key: ObjectKey): string {
  const { addon, removal } = state.inventory.get(key) ?? {};
  const revision = removal?.revision ?? named(state, addon)?.addon.history.at(-1)?.revision;
  return [cluster.uidOf(key), revision, removal?.generation ?? state.generation].join("/");
}

function isConfirmed(situation: Situation, key: ObjectKey): boolean {
  return situation.requests.confirmed.has(confirmationOf(situation, key));
}

function candidateOf(situation: Situation, key: ObjectKey, label: AddonName | undefined): Candidate {
  const item = situation.state.inventory.get(key);
  const owner = named(situation.state, item?.addon);
  const known = { key, item, owner, labelled: owner ?? named(situation.state, label) };
  if (item?.removal === undefined || owner === undefined || !isUndone(situation, owner, item))
    return { ...known, isUndone: false, hasSay: () => true };
  // A pinned add-on does not take the object, and may be the owner under a new name, which waits for the end of the pin.
  const hasSay = ({ name }: Named): boolean => name !== owner.name && pinOf(situation, name) === undefined;
  return { ...known, isUndone: true, hasSay };
}

function isUndone(situation: Situation, owner: Named, item: Item): boolean {
  const revision = rolledBackTo(situation, owner);
  return revision !== undefined && isUndoneBy({ revision, isOfSet: followsSetPin(situation, owner.name) }, item);
}

/**
 * Whether a rollback deletes an object that its target lacks. It deletes those that were created after that revision. Only
 * a rollback of the whole set also deletes such an object after it has moved from another add-on.
 */
export function isUndoneBy(
  { revision, isOfSet }: { readonly revision: number; readonly isOfSet: boolean },
  { wasCreated, since, hasMoved }: Item,
): boolean {
  return wasCreated && since > revision && (hasMoved !== true || isOfSet);
}

function followsSetPin({ requests }: Situation, name: AddonName): boolean {
  return requests.setPin !== undefined && !requests.pins.has(name);
}

function rolledBackTo(situation: Situation, owner: Named): number | undefined {
  const { name, addon } = owner;
  const pin = pinOf(situation, name);
  if (pin === undefined) return isRejected(situation, owner) ? addon.history.at(-1)?.restores : undefined;
  return pin !== addon.expiredPin && restoredAt(addon, pin)?.version.id === activeOf(addon).id ? pin : undefined;
}

function ifUnwritable({ leader }: Situation): Verdict | undefined {
  return leader.cannotStore === true ? because("unwritable") : undefined;
}

/**
 * A source that cannot be read is not an empty source, so a user is asked to confirm nothing. Stored removals and pins do
 * not need the source.
 */
function ifUnavailable(situation: Situation, { item }: Candidate): Verdict | undefined {
  const { files } = situation.leader;
  const needsFiles = item === undefined || (isEmptied(situation) && pinOf(situation, item.addon) === undefined);
  return needsFiles && (files === undefined || files.isMissing === true) ? because("unavailable") : undefined;
}

/**
 * An empty source is never accepted without an inventory, so a user must be able to confirm the deletions although no
 * source is accepted.
 */
function ifUnaccepted(situation: Situation, { item }: Candidate): Verdict | undefined {
  if (situation.state.digest !== undefined || mustAccept(situation)) return undefined;
  return item === undefined && isEmptied(situation) ? undefined : because("unaccepted");
}

function ifOvertaken(situation: Situation, { key }: Candidate): Verdict | undefined {
  return isAheadOfState(situation, key) ? because("overtaken") : undefined;
}

function ifJustLeft(situation: Situation): Verdict | undefined {
  return isChanging(situation) || mustAccept(situation) ? because("changing") : undefined;
}

/**
 * A new leader's files may be an unfinished copy. The deletions of a rollback do not depend on the files, so they do not
 * wait.
 */
function ifLeaderIsNew({ leader }: Situation, { item, isUndone }: Candidate): Verdict | undefined {
  const wasMissing = (item?.removal?.generation ?? 0) <= (leader.distrustsUpTo ?? -1);
  return wasMissing && !isUndone ? because("new-leader") : undefined;
}

/**
 * An invalid entry of the control ConfigMap may be meant as a pin. A pause needs no rule here, because the engine makes
 * no write of any kind during a pause.
 */
function ifRequestInvalid({ requests }: Situation, { labelled }: Candidate): Verdict | undefined {
  return labelled && requests.invalid.has(labelled.name) ? because("invalid-request", labelled.name) : undefined;
}

/**
 * For an object of an active version. A user can confirm its deletion if an error in its own add-on hides the object, or
 * if the source is empty.
 */
function ifActive(situation: Situation, { item, owner }: Candidate): Verdict | readonly Verdict[] {
  const name = owner?.name ?? "";
  // The confirmation makes the leader accept the empty source. The deletion waits for that, so that delete hooks run.
  if (isEmptied(situation) && pinOf(situation, name) === undefined) return [because("doubted"), because("changing")];
  if (item?.member === undefined) return because("declared", name);
  const isHidden = item.member.isUnread === true && owner?.addon.source?.error !== undefined;
  return isHidden ? because("error", name) : because("changing");
}

function ifTaken(_: Situation, { key, item }: Candidate, survey: Survey): Verdict | undefined {
  const taker = item?.member?.isUnread && survey.declarersOf(key).find(({ name }) => name !== item.addon);
  return taker ? because("declared", taker.name) : undefined;
}

function ifOrphaned(_: Situation, { item, labelled }: Candidate): Verdict | undefined {
  const isUnmanaged = labelled !== undefined && activeOf(labelled.addon).id === UNMANAGED.id;
  return isUnmanaged || item?.removal?.cause === "unmanaged"
    ? because("unmanaged", item?.addon ?? labelled?.name)
    : undefined;
}

function ifDeclared(_: Situation, { key, hasSay }: Candidate, survey: Survey): Verdict | undefined {
  const declarer = survey.declarersOf(key).find(hasSay) ?? survey.holdersOf(key)[0];
  return declarer && because("declared", declarer.name);
}

/** A pinned package runs no hook, so an uninstall that was pending must not go on without its delete hooks. */
function ifUninstallPinned(situation: Situation, { owner, isUndone }: Candidate): Verdict | undefined {
  if (owner === undefined || isUndone || pinOf(situation, owner.name) === undefined) return undefined;
  const { history, isUninstalled } = owner.addon;
  const wasPackage = history.findLast(({ version }) => isInstalled(version))?.version.render !== undefined;
  const isPending = wasPackage && !isInstalled(activeOf(owner.addon)) && isUninstalled !== true;
  return isPending ? because("pinned-uninstall", owner.name) : undefined;
}

function ifHidden(situation: Situation, candidate: Candidate, survey: Survey): readonly Verdict[] {
  return hidersOf(situation, candidate, survey).map((other) =>
    because(hasPlainError(other) ? "hidden-by-error" : "hidden-by-package", other.name),
  );
}

/**
 * The other add-ons whose files mention the object, but are unreadable or not rendered. If the object is in no inventory,
 * each unreadable or unrendered add-on may declare it.
 */
function hidersOf(situation: Situation, candidate: Candidate, survey: Survey): readonly Named[] {
  const { key, item, hasSay } = candidate;
  if (isUnknown(situation, candidate)) return survey.unknown;
  return survey
    .mentionersOf(key)
    .filter((other) => other.name !== item?.addon && hasSay(other) && !survey.isKnown(other));
}

function hasPlainError({ addon: { source } }: Named): boolean {
  return source?.error !== undefined && source.plain !== undefined;
}

/** The object may have moved into a file that is empty or unreadable, unless that problem is older than the removal. */
function ifSuspected({ state }: Situation, { item, isUndone }: Candidate): Verdict | undefined {
  const removedIn = item?.removal?.generation ?? 0;
  const [suspect] = Object.entries(state.suspects ?? {}).find(([, since]) => since >= removedIn) ?? [];
  return suspect === undefined || isUndone ? undefined : because("suspect", suspect);
}

/**
 * Files that follow an empty source, or another source, may be the wrong files. The deletions of a rollback do not depend
 * on the files.
 */
function ifDoubted(situation: Situation, { key, item, isUndone }: Candidate): Verdict | undefined {
  const { state, leader, cluster } = situation;
  // Without a stored inventory, an object of the set may have been removed at any time.
  const removedIn = item?.removal?.generation ?? (leader.hasNoStore === true && cluster.isProven(key) ? 0 : Infinity);
  const isDoubted = isEmptied(situation) || removedIn <= (state.doubt?.generation ?? -1);
  return isDoubted && !isUndone ? because("doubted") : undefined;
}

/**
 * Whether the object is missing from the inventory although this set has applied it. `--legacy-prune` decides about the
 * objects of another addon manager.
 */
function isUnknown({ leader, cluster }: Situation, { key, item }: Candidate): boolean {
  return item === undefined && leader.hasNoStore !== true && cluster.isProven(key);
}

function ifUnknown(situation: Situation, candidate: Candidate): Verdict | undefined {
  return isUnknown(situation, candidate) && !situation.cluster.isProtected(candidate.key)
    ? because("unknown")
    : undefined;
}

/** This rule covers a protection that was never applied. A protection on the live object is found by the engine's own rule. */
function ifProtected({ cluster }: Situation, { key, item }: Candidate): Verdict | undefined {
  const wasProtected = item?.isProtected === true || item?.member?.isEnsureExists === true;
  return wasProtected && cluster.isProven(key) && !cluster.isProtected(key) ? because("protected") : undefined;
}

/** A cluster that gets several commits at once never sees a protection that one adds and a later one removes with the object. */
function ifSkipped(_: Situation, { item }: Candidate): Verdict | undefined {
  if (item?.removal?.unsearched !== undefined) return because("unsearched");
  return item?.removal?.skipped === undefined ? undefined : because("skipped");
}

/** A chart may have omitted the object only because the cluster did not serve an API during the render. */
function ifOmittedForApis(_: Situation, { item, labelled }: Candidate): Verdict | undefined {
  const { details } = (labelled && renderOf(labelled.addon, activeOf(labelled.addon).render)) ?? {};
  if (details?.holdsRemovals === true) return because("omitted-for-apis", labelled?.name);
  if (details?.capabilities?.unavailable.length) return because("api-unavailable", labelled?.name);
  return item?.removal?.cause === "apis" ? because("removed-for-apis", item.addon) : undefined;
}

function ifRollbackData(_: Situation, { item, isUndone }: Candidate): Verdict | undefined {
  const role = item?.member?.role;
  const isData = role === "crd" || role === "namespace" || role === "volume";
  return isUndone && isData ? because("rollback-data", item?.addon) : undefined;
}

/** One verdict for each add-on that the object waits for. An older failure elsewhere delays nothing. */
function ifChangeIncomplete(situation: Situation, candidate: Candidate, survey: Survey): readonly Verdict[] {
  const { key, item, owner, hasSay } = candidate;
  const edited = survey.unfinishedSince(item?.removal?.generation ?? 0);
  const involved = [...(owner === undefined ? [] : [owner]), ...edited, ...survey.mentionersOf(key)];
  // A pinned add-on will not run its files, and a rollback does not wait for upgrades. In both cases, Keelson only needs
  // to know which objects the add-on declares. The exception is a pin that keeps out the edit which replaces another
  // add-on's object.
  const isExcused = (other: Named): boolean =>
    pinOf(situation, other.name) !== undefined &&
    !(
      other.name !== item?.addon &&
      edited.some(({ name }) => name === other.name) &&
      keepsEditOut(situation, other, item)
    );
  const hasFinished = (other: Named): boolean =>
    candidate.isUndone || isExcused(other) ? survey.isKnown(other) : survey.hasRunFiles(other);
  const unapplied = [...involved.filter(hasSay), ...replacedBy(candidate, survey)].filter(
    (other) => other.name !== item?.addon && awaitsPinnedVersion(other, survey),
  );
  const awaited = new Map(
    [...involved.filter((other) => hasSay(other) && !hasFinished(other)), ...unapplied].map((each) => [
      each.name,
      each,
    ]),
  );
  const verdicts = [...awaited.values()].map((other) => because(causeOfWait(survey, other, item), other.name));
  if (owner !== undefined && !awaited.has(owner.name) && !survey.wasApplied(owner))
    verdicts.push(because("incomplete", owner.name));
  return verdicts.filter(({ subject }) => {
    const other = named(situation.state, subject);
    return other === undefined || !waitsOnlyFor(situation, other, key);
  });
}

/**
 * A pin of the set undoes the edits that came after a removal. The pinned revision lacks an earlier edit only if that
 * edit was not yet active in the revision.
 */
function keepsEditOut(situation: Situation, { name, addon }: Named, item: Item | undefined): boolean {
  return !followsSetPin(situation, name) || (addon.firstEdit ?? Infinity) <= (item?.removal?.generation ?? 0);
}

/**
 * Under a pin of the set, the object that replaces a removed object is in the pinned version of its add-on, so that
 * version must be applied first.
 */
function awaitsPinnedVersion(other: Named, survey: Survey): boolean {
  const { situation } = survey;
  if (!followsSetPin(situation, other.name)) return false;
  return rolledBackTo(situation, other) === undefined || !survey.wasApplied(other);
}

/**
 * An object that a rollback of the set deletes may have replaced earlier objects, which the rollback brings back. Returns
 * the add-ons of those earlier objects.
 */
function replacedBy({ item, isUndone }: Candidate, survey: Survey): readonly Named[] {
  return isUndone && item !== undefined && followsSetPin(survey.situation, item.addon)
    ? survey.reducedIn(item.since)
    : [];
}

function causeOfWait(survey: Survey, other: Named, item: Item | undefined): Cause {
  if (!survey.isKnown(other)) return hasPlainError(other) ? "error" : "unrendered";
  return other.name === item?.addon && other.addon.attempt?.failure !== undefined ? "failed-hook" : "incomplete";
}

/**
 * An automatic rollback needs the objects of the version to which it returns, so they stay until the upgrade is healthy.
 * A plan assumes that no rollback is needed.
 */
function ifUnhealthy(situation: Situation, { key, owner }: Candidate): Verdict | undefined {
  if (owner === undefined || owner.addon.history.at(-1)?.wasHealthy === true) return undefined;
  if (situation.cluster.willApply !== undefined || waitsOnlyFor(situation, owner, key)) return undefined;
  const isNeeded = fallbackOf(owner)?.version.manifests.members.has(key) === true;
  return isNeeded && situation.cluster.hasUnreadySuccessor?.(key) !== true
    ? because("unhealthy", owner.name)
    : undefined;
}
