// What a rollback restores, when it is refused, and when Keelson starts one by itself.
import { activate, activationOf } from "./activate.ts";
import type { Draft } from "./draft.ts";
import { manifestsOf, someMember } from "./manifests.ts";
import type { Cause, Claim } from "./ownership.ts";
import { exists, isFrozen, type Named, named, pinOf, type Situation } from "./situation.ts";
import {
  type Addon,
  type AddonName,
  activeOf,
  type Entry,
  isInstalled,
  type Member,
  type ObjectKey,
  renderOf,
  type Version,
} from "./state.ts";
import { originOfTrial } from "./trial.ts";
import { isRejected, wantedOf } from "./wanted.ts";

/** How many rejected contents the state keeps for each add-on. */
const REJECTED_PER_ADDON = 20;

/** Whether restoring an entry would replace a generated value by one that the live object has never had. */
export function isRefused(situation: Situation, entry: Entry, revision: number): boolean {
  return someMember(
    withCurrentPasswords(situation, entry.version).manifests,
    (key, member) =>
      replacesValue(situation, key, member) && (wasNeverInUse(entry) || isNewerThan(situation, key, revision)),
  );
}

function withCurrentPasswords({ state, withPasswords }: Situation, version: Version): Version {
  if (withPasswords === undefined || version.render === undefined) return version;
  const addon = [...state.addons.values()].find((each) => renderOf(each, version.render) !== undefined);
  return addon === undefined ? version : withPasswords(addon, version, true);
}

function replacesValue({ cluster }: Situation, key: ObjectKey, member: Member): boolean {
  return member.isEnsureExists !== true && cluster.hasOtherValues(key, member);
}

function wasNeverInUse({ wasApplied }: Entry): boolean {
  return wasApplied !== true;
}

function isNewerThan({ state }: Situation, key: ObjectKey, revision: number): boolean {
  return (state.inventory.get(key)?.since ?? Infinity) > revision;
}

/** The version that a rollback activates: the earlier version, except for the objects that stay upgraded. */
export function restoredVersion(situation: Situation, { addon, version: stored, cause }: Claim): Version {
  const kept = withCurrentPasswords(situation, stored);
  const version = situation.withRestarts?.(addon, kept, true) ?? kept;
  const staying = [...version.manifests.members].flatMap(([key, own]): (readonly [ObjectKey, Member])[] => {
    const member = situation.state.inventory.get(key)?.member;
    const isOther = member !== undefined && member.digest !== own.digest && exists(situation, key);
    const restored = isOther && (staysUpgraded(member, version, cause) || isNeverWritten(member)) ? member : own;
    if (restored.isUnread === true) return [[key, { ...restored, isUnread: undefined }] as const];
    return restored === own ? [] : [[key, restored] as const];
  });
  return staying.length === 0
    ? version
    : { ...version, manifests: manifestsOf([...version.manifests.members, ...staying]) };
}

/** An older CRD could drop stored fields. So only a user's rollback of plain files restores a CRD. */
function staysUpgraded({ role }: Member, { render }: Version, cause: Cause): boolean {
  return role === "crd" && (render !== undefined || cause === "automatic");
}

function isNeverWritten({ isEnsureExists }: Member): boolean {
  return isEnsureExists === true;
}

/** The revision that `keelson rollback ADDON` pins. Undefined if there is none, or while the files are rejected. */
export function rollbackTarget(situation: Situation, name: AddonName): number | undefined {
  const subject = named(situation.state, name);
  const active = subject?.addon.history.at(-1);
  if (subject === undefined || active === undefined || isRejected(situation, subject)) return undefined;
  const pin = pinOf(situation, name);
  if (pin === undefined && areFilesAhead(situation, subject)) return active.revision;
  const earlier = subject.addon.history.filter(
    (entry) => entry.revision < (pin ?? Infinity) && entry.version.id !== active.version.id,
  );
  const last = (entries: readonly Entry[]): Entry | undefined => entries.findLast((each) => isTarget(situation, each));
  return (last(earlier.filter(({ wasHealthy }) => wasHealthy !== false)) ?? last(earlier))?.revision;
}

function areFilesAhead(situation: Situation, subject: Named): boolean {
  const active = activeOf(subject.addon);
  return (
    isInstalled(active) &&
    active.isStaged !== true &&
    (subject.addon.source?.error !== undefined || wantedOf(situation, subject)?.id !== active.id)
  );
}

function isTarget(situation: Situation, entry: Entry): boolean {
  const { wasApplied, wasHealthy, version, revision } = entry;
  const hasFailed = wasHealthy !== true && situation.state.rejected.includes(version.content);
  const canBeApplied =
    version.isDeferred !== true && someMember(version.manifests, (_, member) => !isNeverWritten(member));
  return wasApplied === true && canBeApplied && !hasFailed && !isRefused(situation, entry, revision);
}

/** The entry to which an automatic rollback would return if the active version failed now. */
export function fallbackOf(subject: Named): Entry | undefined {
  const { history } = subject.addon;
  const fallback = history.slice(0, -1).findLast(({ wasHealthy }) => wasHealthy);
  if (fallback === undefined || !isInstalled(fallback.version) || !isOnProbation(subject)) return undefined;
  // A version that was never written has nothing to restore.
  if (fallback.version.isDeferred === true) return undefined;
  return differsOnlyInMode(activeOf(subject.addon), fallback.version) ? undefined : fallback;
}

/**
 * If the versions differ only in their mode, a rollback has no content to reject. The files would then become active
 * again at once, in an endless loop.
 */
function differsOnlyInMode(a: Version, b: Version): boolean {
  return a.render === b.render && a.content === b.content;
}

/** Whether the active version can still be rolled back automatically. A version that a rollback has activated cannot. */
function isOnProbation({ addon }: Named): boolean {
  const { version, restores } = addon.history.at(-1) ?? {};
  if (version === undefined || !addon.settings.rollsBack) return false;
  return isInstalled(version) && restores === undefined;
}

/** The entry that brings back these objects of `Addon.displaced`: the last one that ran with them, or else that had them. */
export function fallbackFor({ history }: Addon, keys: readonly ObjectKey[]): Entry | undefined {
  const entries = history.slice(0, -1).filter(({ version }) => keys.some((key) => version.manifests.members.has(key)));
  return entries.findLast(({ wasApplied }) => wasApplied) ?? entries.at(-1);
}

/** The entry that undoes the failed active version. A version that a rollback has activated stays. */
function returnOf(subject: Named, to: "healthy" | "displaced"): Entry | undefined {
  const { history, displaced = [] } = subject.addon;
  if (activeOf(subject.addon).isStaged === true) return originOfTrial(history);
  if (to === "healthy") return fallbackOf(subject);
  return history.at(-1)?.restores === undefined ? fallbackFor(subject.addon, displaced) : undefined;
}

/** If the active version has failed, rejects its content and activates the last healthy one, or the one that it displaced. */
export function rollBackFailed(draft: Draft, subject: Named): void {
  const { situation, state } = draft;
  const active = subject.addon.history.at(-1);
  const rollback = active && situation.cluster.rulingOn(subject.name, active.revision).rollback;
  if (active === undefined || rollback === undefined || isLeftToUser(situation, subject)) return;
  const fallback = returnOf(subject, rollback.to);
  if (fallback?.until === undefined) return;
  const target = fallback.until - 1;
  if (isRefused(situation, fallback, target)) return;
  const version = restoredVersion(situation, { ...subject, version: fallback.version, cause: "automatic" });
  const activation = activationOf(situation, { ...subject, version, cause: "automatic" }, target);
  if (activation === undefined) return;
  // A failed refresh has the same content as the healthy version, and that content must not be rejected.
  if (active.version.content !== version.content)
    draft.set({ rejected: [...state.rejected, active.version.content].slice(-REJECTED_PER_ADDON * state.addons.size) });
  draft.editAddon(subject.name, ({ history }) => ({ history: history.with(-1, { ...active, wasHealthy: false }) }));
  activate(draft, { ...activation, automatic: rollback.failure });
}

/** A version that a user has resumed is not rolled back again. */
function isLeftToUser(situation: Situation, { name, addon }: Named): boolean {
  if (situation.requests.allowed.has(activeOf(addon).content)) return true;
  return pinOf(situation, name) !== undefined || isFrozen(situation, name);
}
