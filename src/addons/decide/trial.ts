// One node first. A version that gives a DaemonSet another Pod template becomes active with the strategy `OnDelete`, and gets
// its declared strategy once the trial has passed. `health/judge/trial.ts` has its rules.
import { type Digest, digestOf } from "../../kubernetes/object/index.ts";
import { manifestsOf } from "./manifests.ts";
import type { Claim } from "./ownership.ts";
import { exists, type Situation } from "./situation.ts";
import {
  type Addon,
  activeOf,
  type Entry,
  entryAt,
  isInstalled,
  type Member,
  type ObjectKey,
  type Trial,
  type Version,
} from "./state.ts";

/** Stands for `Member.stagedFrom` if the template that the other nodes run is not known. */
export const UNKNOWN_TEMPLATE = "unknown";

/** The manifests with `OnDelete` of the DaemonSets whose template in this version needs a trial. */
export function stagedMembers(situation: Situation, { addon, version }: Claim): ReadonlyMap<ObjectKey, Member> {
  if (isRevert(addon, version)) return new Map();
  return new Map(
    [...version.manifests.members].flatMap(([key, member]) => {
      const staged = member.role === "workload" ? stagedMember(situation, addon, [key, member]) : undefined;
      return staged === undefined ? [] : [[key, staged] as const];
    }),
  );
}

function stagedMember(
  situation: Situation,
  addon: Addon,
  [key, member]: readonly [ObjectKey, Member],
): Member | undefined {
  const running = situation.state.inventory.get(key)?.member;
  if (running === undefined) {
    const own = situation.stagedOf?.(addon, member, undefined);
    return own !== undefined && situation.cluster.mayBeOnTrial?.(key) === true ? own : undefined;
  }
  if (running.digest === member.digest && !isOnTrial(running)) return undefined;
  const { isUnread, error } = member;
  const own = staysOnTrial(situation, [member, running])
    ? { ...running, isUnread, error }
    : situation.stagedOf?.(addon, member, running);
  return own !== undefined && (isOnTrial(running) || needsTrial(situation, key)) ? own : undefined;
}

/** Whether a version is the one that has passed before the running one. One that was undone since then has not passed. */
function isRevert(addon: Addon, version: Version): boolean {
  const ran = addon.history.filter((entry) => entry.version.isStaged !== true && isInstalled(entry.version));
  const earlier = ran.slice(0, -1);
  const passed =
    earlier.findLast(({ wasHealthy }) => wasHealthy) ??
    earlier.findLast(({ wasApplied, wasHealthy }) => wasApplied && wasHealthy !== false);
  if (passed?.version.content !== version.content || continuesTrial(addon, version)) return false;
  const older = new Set(ran.slice(0, ran.indexOf(passed)).map((entry) => entry.version.content));
  const later = ran.slice(ran.indexOf(passed) + 1);
  return !later.some((entry) => entry.restores !== undefined || older.has(entry.version.content));
}

function isOnTrial({ stagedFrom }: Member): boolean {
  return stagedFrom !== undefined;
}

/** A manifest that cannot be read does not say that the rollout may go on. */
function staysOnTrial({ stagedOf }: Situation, [member, running]: readonly [Member, Member]): boolean {
  return isOnTrial(running) && (member.isUnread === true || member.error !== undefined || stagedOf === undefined);
}

function needsTrial(situation: Situation, key: ObjectKey): boolean {
  return exists(situation, key) && situation.cluster.trialOutlookOf?.(key).kind !== "needless";
}

/** The claim of a version that is not active yet, with its DaemonSets on trial. A plan shows what follows the trial. */
export function withTrial(situation: Situation, claim: Claim): Claim {
  const staged = stagedMembers(situation, claim);
  if (staged.size === 0 || situation.cluster.willApply !== undefined) return claim;
  const { manifests } = claim.version;
  const members = manifestsOf([...manifests.members, ...staged]);
  return { ...claim, version: { ...claim.version, manifests: { ...manifests, ...members }, isStaged: true } };
}

/** Whether the active version is this one, on trial. */
export function continuesTrial(addon: Addon, { id }: Version): boolean {
  return activeOf(addon).isStaged === true && activeOf(addon).id === id;
}

/** The trials of the active version. */
export function runningTrials({ history, trials = [] }: Addon): readonly Trial[] {
  const active = history.at(-1);
  return active?.version.isStaged === true ? trials.filter(({ revision }) => revision === active.revision) : [];
}

/** Names the trial of the active version for `keelson retry --skip-check`. No request from before the trial can have it. */
export function trialDigestOf(addon: Addon): Digest {
  const [{ revision = 0, generation = 0 } = {}] = runningTrials(addon);
  return digestOf(["trial", activeOf(addon).content, revision, generation]);
}

/** Whether each DaemonSet of the active version has passed, or a user has ended the trial. */
export function isTrialOver({ requests }: Situation, { name, addon }: Claim): boolean {
  const trials = runningTrials(addon);
  const hasPassed = trials.length > 0 && trials.every((trial) => trial.hasPassed);
  return hasPassed || requests.unchecked.get(name) === trialDigestOf(addon);
}

/** An add-on's trials once this entry is active. A newer version takes over the node of the version that it replaces. */
export function trialsWith(before: Situation, addon: Addon, { revision, version }: Entry): Addon["trials"] {
  if (version.isStaged !== true) return addon.trials;
  const { inventory, generation } = before.state;
  const trials = new Map(addon.trials?.map((trial) => [trial.key, trial]));
  for (const [key, { stagedFrom: from }] of version.manifests.members) {
    const known = trials.get(key);
    if (from === undefined || known?.revision === revision) continue;
    const isTakenOver = known !== undefined && inventory.get(key)?.member?.stagedFrom !== undefined;
    trials.set(key, { key, revision, generation, from, ...(isTakenOver && { place: known.place }) });
  }
  return [...trials.values()];
}

/** The entry that the other nodes run while the last one of these entries is on trial. */
export function originOfTrial(history: readonly Entry[]): Entry | undefined {
  return history.findLast(({ version }) => version.isStaged !== true && isInstalled(version));
}

/** The entry that a rollback to a revision restores. A version whose trial was cut short has never run in the cluster. */
export function restoredAt(addon: Addon, revision: number): Entry | undefined {
  const entry = entryAt(addon, revision);
  const wasCutShort = entry?.version.isStaged === true && entry.until !== undefined;
  return wasCutShort ? originOfTrial(addon.history.slice(0, addon.history.indexOf(entry))) : entry;
}
