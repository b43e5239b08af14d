// Chooses what happens next to one add-on. The first matching row decides.
import { type Activation, activationOf } from "./activate.ts";
import { checkDigestOf, checkOf } from "./check.ts";
import { inheritedKeys, isInstalledAlready } from "./existing-objects.ts";
import { nextHook } from "./hooks.ts";
import { hasAcceptedFiles } from "./lag.ts";
import { type LostOverride, lostOverrides } from "./lost-overrides.ts";
import { someMember } from "./manifests.ts";
import { type Claim, conflictOf } from "./ownership.ts";
import { formerOf } from "./rename.ts";
import type { RenderRequest } from "./renders.ts";
import { isRefused, restoredVersion } from "./rollback.ts";
import {
  type Check,
  type CheckResult,
  isFrozen,
  type Named,
  named,
  type PinNote,
  pinOf,
  type Rejection,
  type Situation,
} from "./situation.ts";
import type { Hook } from "./state.ts";
import {
  type AddonName,
  activeOf,
  awaitedBy,
  type HookPhase,
  isInstalled,
  type ObjectKey,
  type Render,
  renderOf,
  UNMANAGED,
} from "./state.ts";
import { continuesTrial, isTrialOver, restoredAt, trialDigestOf, withTrial } from "./trial.ts";
import { awaitsDependency, isActive, isApplied, isRejected, owesHooks, versionOf, wantedOf } from "./wanted.ts";

/** What `choose` returns for an add-on: the reason for its present state, and at most one next step. */
export interface Choice {
  readonly reason: Reason;
  /** The version to make active, in the next update of the state. */
  readonly activation?: Activation | undefined;
  /** The id of a render whose install or upgrade hooks the next update of the state marks as skipped. */
  readonly skipsHooksOf?: number | undefined;
  readonly render?: RenderRequest | undefined;
  readonly hook?: Hook | undefined;
  readonly check?: Check | undefined;
}

/** A reason has the facts that its readers need. `explain` puts each one into words. */
export type Reason =
  /** `entry` names the invalid control entry and its error. */
  | { readonly kind: "invalid-request"; readonly entry: string | undefined }
  | {
      readonly kind: "paused";
      readonly pin?: PinFacts;
      /** The pinned version became active before the pause. */
      readonly isPinActive?: boolean;
      /** Set if the pause delays nothing: the reason that the add-on would have without the pause. */
      readonly otherwise?: Reason;
    }
  | { readonly kind: "pinned"; readonly pin: PinFacts }
  | { readonly kind: "pin-expired"; readonly pin: PinFacts }
  | { readonly kind: "pin-refused"; readonly pin: PinFacts }
  | { readonly kind: "error"; readonly error: string }
  /** `revision` is the revision whose version runs in place of the rejected version. */
  | { readonly kind: "rejected"; readonly revision: number }
  | { readonly kind: "dependency"; readonly after: readonly AddonName[] }
  /** `keptBy` is set if a user's request keeps the owner at its version. */
  | { readonly kind: "conflict"; readonly key: ObjectKey; readonly owner: AddonName; readonly keptBy?: Reason }
  | { readonly kind: "override-lost"; readonly overrides: readonly LostOverride[] }
  | { readonly kind: "lagging" }
  | { readonly kind: "rendering" }
  | { readonly kind: "taking-over" }
  | { readonly kind: "checking" }
  /** `digest` names the version. */
  | ({ readonly kind: "refused"; readonly digest: string } & Pick<CheckResult, "rejections" | "awaits">)
  | { readonly kind: "unanswered"; readonly objects: readonly Rejection[]; readonly digest: string }
  | { readonly kind: "hooks" }
  /** The DaemonSet `key` needs a trial, which cannot begin. Without `why`, that is not known yet. */
  | { readonly kind: "before-trial"; readonly key: ObjectKey; readonly why: string | undefined }
  /** `digest` names the trial. */
  | { readonly kind: "trial"; readonly digest: string }
  | { readonly kind: "unmanaged" }
  | { readonly kind: "current" };

/** A user's pin. `addon` is absent if the whole set is pinned. */
export interface PinFacts extends PinNote {
  readonly addon?: AddonName;
  readonly revision: number;
}

type Row<T> = (situation: Situation, subject: T) => Choice | undefined;

/** The rows that decide without the version that the files ask for. */
const OVERRULING: readonly Row<Named>[] = [
  whileFrozen,
  whilePinned,
  withError,
  whileRejected,
  afterDependencies,
  adopting,
];

/** The rows that decide whether the version that the files ask for may become active. */
const PROGRESSING: readonly Row<Claim>[] = [
  inConflict,
  losingOverrides,
  duringTrial,
  inheriting,
  beforeTrial,
  withoutHooks,
  afterRunningHook,
  afterCheck,
  withPreHooks,
  afterFirstWrites,
  activating,
  withPostHooks,
  forNewApis,
];

/** The next step of an add-on. The choice depends only on that add-on's objects, and on the objects of its dependencies. */
export function choose(situation: Situation, subject: Named): Choice {
  if (situation.isUnchanged?.(situation, subject) === true) return { reason: { kind: "current" } };
  const overruled = firstOf(OVERRULING, situation, subject);
  if (overruled !== undefined) return overruled;
  const version = wantedOf(situation, subject);
  if (version === undefined) return rendering(situation, subject);
  const kind = version.id === UNMANAGED.id ? "unmanaged" : "current";
  return firstOf(PROGRESSING, situation, { ...subject, version, cause: "files" }) ?? { reason: { kind } };
}

function firstOf<T>(rows: readonly Row<T>[], situation: Situation, subject: T): Choice | undefined {
  for (const row of rows) {
    const choice = row(situation, subject);
    if (choice !== undefined) return choice;
  }
  return undefined;
}

function whileFrozen(situation: Situation, subject: Named): Choice | undefined {
  return isFrozen(situation, subject.name) ? { reason: whyFrozen(situation, subject) } : undefined;
}

function whyFrozen(situation: Situation, subject: Named): Reason {
  const { name, addon } = subject;
  const { invalid, invalidEntryOf } = situation.requests;
  if (invalid.has(name)) return { kind: "invalid-request", entry: invalidEntryOf?.(name) };
  const pin = pinOf(situation, name);
  if (pin !== undefined)
    return { kind: "paused", pin: pinFacts(situation, name, pin), isPinActive: addon.history.at(-1)?.restores === pin };
  if (isRejected(situation, subject)) return { kind: "paused", otherwise: whyRejected(subject) };
  if (isActive(addon, wantedOf(situation, subject)) && !owesHooks(addon, activeOf(addon), "post"))
    return { kind: "paused", otherwise: { kind: addon.settings.mode === "Unmanaged" ? "unmanaged" : "current" } };
  const failed = withError(situation, subject);
  return { kind: "paused", ...(failed && { otherwise: failed.reason }) };
}

function whilePinned(situation: Situation, subject: Named): Choice | undefined {
  const pin = pinOf(situation, subject.name);
  if (pin === undefined) return undefined;
  const reason = whyPinned(situation, subject, pin);
  const entry = restoredAt(subject.addon, pin);
  if (reason.kind !== "pinned" || entry === undefined) return { reason };
  const version = restoredVersion(situation, { ...subject, version: entry.version, cause: "pin" });
  return { reason, activation: activationOf(situation, { ...subject, version, cause: "pin" }, pin) };
}

function whyPinned(situation: Situation, subject: Named, revision: number): Reason {
  const pin = pinFacts(situation, subject.name, revision);
  const entry = restoredAt(subject.addon, revision);
  if (
    entry === undefined ||
    revision > situation.state.revision ||
    revision === subject.addon.expiredPin ||
    hasLostHistory(situation, subject)
  )
    return { kind: "pin-expired", pin };
  return isRefused(situation, entry, revision) ? { kind: "pin-refused", pin } : { kind: "pinned", pin };
}

function pinFacts({ requests }: Situation, name: AddonName, revision: number): PinFacts {
  const { by = "a user", reason } = requests.noteOfPin?.(name) ?? {};
  return { ...(requests.pins.has(name) && { addon: name }), revision, by, reason };
}

/** Only a pin of the whole set can precede an add-on's first version. */
function hasLostHistory({ requests }: Situation, { name, addon }: Named): boolean {
  return requests.pins.has(name) && addon.history.length === 0;
}

function withError(_: Situation, { addon: { source } }: Named): Choice | undefined {
  if (source?.error === undefined || source.plain !== undefined) return undefined;
  return { reason: { kind: "error", error: source.error } };
}

function whileRejected(situation: Situation, subject: Named): Choice | undefined {
  if (!isRejected(situation, subject)) return undefined;
  if (subject.addon.history.length === 0) return renaming(situation, subject) ?? { reason: whyRejected(subject) };
  // An object of the active version may have been paused or kept by another add-on when that version became active.
  const claim = { ...subject, version: activeOf(subject.addon), cause: "automatic" } as const;
  const canPlace = inheritedKeys(situation, claim).length === 0;
  return { reason: whyRejected(subject), activation: canPlace ? activationOf(situation, claim) : undefined };
}

function whyRejected({ addon }: Named): Reason {
  const { revision = 0, restores = revision } = addon.history.at(-1) ?? {};
  return { kind: "rejected", revision: restores };
}

/** A rename does not end an automatic rollback: the add-on continues under its new name with the version that runs. */
function renaming(situation: Situation, subject: Named): Choice | undefined {
  const wanted = wantedOf(situation, subject);
  if (wanted === undefined) return undefined;
  const former = formerOf(situation, subject.name, wanted.manifests.members.keys());
  const entry = former?.addon.history.findLast(({ version }) => isInstalled(version));
  if (entry === undefined) return inConflict(situation, { ...subject, version: wanted, cause: "files" });
  const activation = activationOf(
    situation,
    { ...subject, version: entry.version, cause: "automatic" },
    entry.restores,
  );
  return { reason: whyRejected(subject), activation: activation && { ...activation, automatic: entry.automatic } };
}

function afterDependencies(situation: Situation, subject: Named): Choice | undefined {
  const { name, addon } = subject;
  const version = wantedOf(situation, subject);
  if (addon.source === undefined || isActive(addon, version)) return undefined;
  const after = awaitedBy(addon);
  return awaitsDependency(situation, { name, version }, after) ? { reason: { kind: "dependency", after } } : undefined;
}

/**
 * In a take-over, what the other tool has installed becomes the first version, so that an upgrade can be rolled back to
 * that version.
 */
function adopting(situation: Situation, subject: Named): Choice | undefined {
  const render = renderOf(subject.addon, subject.addon.adopted);
  if (render === undefined || subject.addon.source?.input === undefined || subject.addon.settings.mode === "Unmanaged")
    return undefined;
  const claim = { ...subject, version: versionOf(situation, subject.addon, render), cause: "files" } as const;
  const hook = nextHook(render, "pre");
  const takeOver = hook && {
    reason: { kind: "taking-over" } as const,
    hook: hasJob(situation, subject) ? undefined : hook,
  };
  if (takeOver !== undefined) return inConflict(situation, claim) ?? takeOver;
  return afterOtherValues(situation, claim) ?? activating(situation, claim);
}

/** Another add-on may have generated a value since the take-over read the cluster. */
function afterOtherValues(situation: Situation, claim: Claim): Choice | undefined {
  const isOthers = (key: ObjectKey): boolean => {
    const item = situation.state.inventory.get(key);
    return item !== undefined && item.addon !== claim.name && item.member?.isGenerated === true;
  };
  const isFromFiles = renderOf(claim.addon, claim.version.render)?.input === claim.addon.source?.input;
  return isFromFiles && inheritedKeys(situation, claim).some(isOthers) ? inheriting(situation, claim) : undefined;
}

function rendering(situation: Situation, { name, addon }: Named): Choice {
  if (!hasAcceptedFiles(situation)) return { reason: { kind: "lagging" } };
  const input = addon.source?.input;
  if (input === undefined || !canRender(situation, name)) return { reason: { kind: "rendering" } };
  const isUpgrade =
    addon.isUninstalled !== true &&
    addon.history.some(({ version }) => isInstalled(version) && version.render !== undefined);
  const refresh = situation.requests.refresh.get(name);
  return { reason: { kind: "rendering" }, render: { addon: name, purpose: "files", input, isUpgrade, refresh } };
}

function canRender(situation: Situation, name: AddonName): boolean {
  return hasAcceptedFiles(situation) && situation.leader.isComplete(name);
}

function inConflict(situation: Situation, claim: Claim): Choice | undefined {
  const conflict = conflictOf(situation, claim);
  if (conflict === undefined) return undefined;
  const owner = named(situation.state, conflict.owner);
  const pin = pinOf(situation, conflict.owner);
  const keptBy =
    owner &&
    (whileFrozen(situation, owner)?.reason ?? (pin === undefined ? undefined : whyPinned(situation, owner, pin)));
  return { reason: { kind: "conflict", ...conflict, ...(keptBy && { keptBy }) } };
}

function losingOverrides(situation: Situation, claim: Claim): Choice | undefined {
  const overrides = lostOverrides(situation, claim);
  return overrides.length === 0 ? undefined : { reason: { kind: "override-lost", overrides } };
}

function duringTrial(situation: Situation, claim: Claim): Choice | undefined {
  if (!continuesTrial(claim.addon, claim.version)) return undefined;
  const own = isTrialOver(situation, claim) ? claim : withTrial(situation, claim);
  const digest = trialDigestOf(claim.addon);
  return {
    reason: own.version.isStaged === true ? { kind: "trial", digest } : { kind: "current" },
    activation: activationOf(situation, own),
  };
}

/** An upgrade whose trial cannot run writes nothing, and runs no hook. */
function beforeTrial(situation: Situation, claim: Claim): Choice | undefined {
  if (isActive(claim.addon, claim.version)) return undefined;
  for (const [key, { stagedFrom }] of withTrial(situation, claim).version.manifests.members) {
    const outlook = stagedFrom === undefined ? undefined : situation.cluster.trialOutlookOf?.(key);
    if (outlook?.kind === "unknown" || outlook?.kind === "impossible")
      return { reason: { kind: "before-trial", key, why: "why" in outlook ? outlook.why : undefined } };
  }
  return undefined;
}

function inheriting(situation: Situation, claim: Claim): Choice | undefined {
  const render = renderOf(claim.addon, claim.version.render);
  const keys = inheritedKeys(situation, claim);
  if (render === undefined || keys.length === 0) return undefined;
  // The result of a Job belongs to its render, so it has to be stored before that render is copied.
  const request = hasJob(situation, claim)
    ? undefined
    : ({ ...basedOn(claim.name, render), purpose: "inherit", keys } as const);
  return { reason: { kind: "taking-over" }, render: request };
}

function basedOn(addon: AddonName, { id, input, isUpgrade, refresh }: Render) {
  return { addon, base: id, input, isUpgrade, refresh };
}

function hasJob({ cluster }: Situation, { name }: Named): boolean {
  return cluster.jobs.get(name) !== undefined;
}

function withoutHooks(situation: Situation, claim: Claim): Choice | undefined {
  const { addon, version } = claim;
  if (!owesHooks(addon, version, "pre") && !owesHooks(addon, version, "post")) return undefined;
  if (!addon.settings.skipsHooks && !isInstalledAlready(situation, claim)) return undefined;
  return { reason: { kind: "hooks" }, skipsHooksOf: version.render };
}

/** A new render waits for a running hook of another render, such as a migration. `hooks: Skip` ends that wait. */
function afterRunningHook({ cluster }: Situation, { name, addon, version }: Claim): Choice | undefined {
  const isNew = version.render !== undefined && version.render === addon.next && !addon.settings.skipsHooks;
  return isNew && cluster.jobs.get(name)?.status === "running" ? { reason: { kind: "hooks" } } : undefined;
}

/**
 * A refused version is checked again, because a policy or quota may change. A version whose dry runs got no answer is
 * checked again too.
 */
function afterCheck(situation: Situation, claim: Claim): Choice | undefined {
  const check = checkOf(situation, claim);
  if (check === undefined) return undefined;
  const result = situation.cluster.checkResultOf(check);
  if (result === undefined) return { reason: { kind: "checking" }, check };
  const { rejections, unanswered, awaits } = result;
  const digest = checkDigestOf(claim.version);
  if (rejections.length > 0) return { reason: { kind: "refused", rejections, digest, awaits }, check };
  return unanswered.length === 0 ? undefined : { reason: { kind: "unanswered", objects: unanswered, digest }, check };
}

function withPreHooks(situation: Situation, claim: Claim): Choice | undefined {
  return owesHooks(claim.addon, claim.version, "pre") ? runningHook(situation, claim, "pre") : undefined;
}

/**
 * Keelson prunes only objects that it has applied. So after a take-over, the objects that the upgrade drops are applied
 * once before the upgrade begins.
 */
function afterFirstWrites({ state, cluster }: Situation, { name, addon, version }: Claim): Choice | undefined {
  const active = addon.history.at(-1);
  if (active === undefined || active.wasApplied === true) return undefined;
  if (version.render === undefined || version.render !== addon.next) return undefined;
  const isAwaited = (key: ObjectKey): boolean =>
    !version.manifests.members.has(key) &&
    state.inventory.get(key)?.addon === name &&
    cluster.awaitsWrite?.(key) === true;
  return someMember(active.version.manifests, isAwaited) ? { reason: { kind: "taking-over" } } : undefined;
}

function activating(situation: Situation, claim: Claim): Choice | undefined {
  const activation = activationOf(
    situation,
    isActive(claim.addon, claim.version) ? claim : withTrial(situation, claim),
  );
  return activation && { reason: { kind: "current" }, activation };
}

function withPostHooks(situation: Situation, claim: Claim): Choice | undefined {
  if (!owesHooks(claim.addon, claim.version, "post")) return undefined;
  return isApplied(situation, claim.addon) ? runningHook(situation, claim, "post") : { reason: { kind: "hooks" } };
}

function runningHook(situation: Situation, claim: Claim, phase: HookPhase): Choice {
  const hook = hasJob(situation, claim) ? undefined : nextHook(renderOf(claim.addon, claim.version.render), phase);
  return { reason: { kind: "hooks" }, hook };
}

function forNewApis(situation: Situation, { name, addon, version }: Claim): Choice | undefined {
  const render = renderOf(addon, version.render);
  if (render?.apis === undefined || hasTriedApis(situation, addon.renders, render)) return undefined;
  if (!canRender(situation, name)) return undefined;
  return { reason: { kind: "current" }, render: { ...basedOn(name, render), purpose: "apis" } };
}

/** If a rollback has undone a render for the cluster's current APIs, that render is not made again. */
function hasTriedApis({ cluster }: Situation, renders: readonly Render[], active: Render): boolean {
  return renders.some(({ id, input, apis }) => id >= active.id && input === active.input && apis === cluster.apis);
}
