// Collects all decisions that are ready into the next state.
import { accept, settle } from "./accept.ts";
import { activate } from "./activate.ts";
import { endExpiredPin, verifyRestored } from "./backup.ts";
import { forgetRefusals } from "./check.ts";
import { choose } from "./choose.ts";
import { Draft } from "./draft.ts";
import { skipHooks, storeHookResult } from "./hooks.ts";
import { claimOf, hasAcceptedFiles, isEmptied, isUsable, mustAccept } from "./lag.ts";
import { forgetDeleted, forgetRemoved } from "./retention.ts";
import { rollBackFailed } from "./rollback.ts";
import { type Named, named, type Situation } from "./situation.ts";
import type { Addon, AddonName, Entry, ObjectKey, State } from "./state.ts";
import { noteDisplaced } from "./succession.ts";
import { beginUninstall } from "./uninstall.ts";
import { isActive, isChanging, isFullyApplied, owesHooks, wantedOf } from "./wanted.ts";

const DECISIONS: readonly ((draft: Draft, subject: Named) => void)[] = [
  endExpiredPin,
  storeHookResult,
  noteAppliedMeanwhile,
  rollBackFailed,
  storeChoice,
  forgetRefusals,
  noteApplied,
  noteDisplaced,
  notePruneAllowed,
  noteHealthy,
  beginUninstall,
  forgetRemoved,
];

/** The add-ons and objects to decide about, for example because an event has concerned them. */
export interface Scope {
  readonly addons: Iterable<AddonName>;
  readonly objects: Iterable<ObjectKey>;
}

/**
 * The state to store next, which is the stored state itself if nothing is due. Call this function again after each write.
 * Without `scope`, it decides about all add-ons and objects.
 */
export function advance(situation: Situation, scope?: Scope): State {
  const draft = new Draft(situation);
  const { files } = situation.leader;
  if (files !== undefined && mustAccept(situation)) {
    if (claimOf(situation) !== undefined) return draft.state;
    if (situation.state.digest === undefined) verifyRestored(draft);
    accept(draft, files);
  } else if (hasSettled(situation)) settle(draft);
  if (!isUsable(draft.situation)) return draft.state;
  noteEmptied(draft);
  for (const name of scope?.addons ?? inOrder(draft.state)) decideAbout(draft, name);
  // A new revision can make the record of any removed add-on expire, also outside the scope.
  if (draft.state.revision !== situation.state.revision)
    for (const [name, addon] of [...draft.state.addons]) forgetRemoved(draft, { name, addon });
  for (const key of scope?.objects ?? situation.state.inventory.keys()) forgetDeleted(draft, key);
  return draft.state;
}

function decideAbout(draft: Draft, name: AddonName): void {
  const { stored } = draft;
  const unchanged = named(stored, name);
  for (const decide of DECISIONS) {
    const subject = draft.state === stored ? unchanged : named(draft.state, name);
    if (subject !== undefined) decide(draft, subject);
  }
}

/** Removed add-ons come last, so that a rename takes over the active version instead of a removal, and makes no revision. */
function inOrder({ addons }: State): readonly AddonName[] {
  const names = [...addons.keys()];
  const isRemoved = (name: AddonName): boolean => addons.get(name)?.source === undefined;
  return [...names.filter((name) => !isRemoved(name)), ...names.filter(isRemoved)];
}

/** Notes that the source is empty or missing. The note ends if the accepted files return, because nothing was lost then. */
function noteEmptied(draft: Draft): void {
  const { situation, state } = draft;
  const isBack = hasAcceptedFiles(situation) && situation.leader.files?.declaresNothing !== true;
  if (state.isEmptied === true ? isBack : isEmptied(situation)) draft.set({ isEmptied: state.isEmptied !== true });
}

/** Only a leader that has the accepted files can tell that those files have stopped changing. */
function hasSettled(situation: Situation): boolean {
  return isChanging(situation) && hasAcceptedFiles(situation) && situation.leader.isSettled;
}

function storeChoice(draft: Draft, subject: Named): void {
  const { activation, skipsHooksOf } = choose(draft.situation, subject);
  if (skipsHooksOf !== undefined) skipHooks(draft, [subject.name, skipsHooksOf], ["pre", "post"]);
  if (activation !== undefined) activate(draft, activation);
}

/**
 * A version may have been applied just as newer files arrive. A plan must not assume that it was, because the newer files
 * replace that version.
 */
function noteAppliedMeanwhile(draft: Draft, subject: Named): void {
  if (draft.situation.cluster.willApply === undefined) noteApplied(draft, subject);
}

function noteApplied(draft: Draft, { name, addon }: Named): void {
  const entry = addon.history.at(-1);
  if (entry !== undefined && entry.wasApplied !== true && isFullyApplied(draft.situation, addon))
    replaceActive(draft, name, { ...entry, wasApplied: true });
}

/** The annotation is no input of a render, so an edit of it alone concerns the active version. */
function notePruneAllowed(draft: Draft, { name, addon }: Named): void {
  const entry = addon.history.at(-1);
  const { isPruneAllowed } = addon.settings;
  if (entry === undefined || entry.isPruneAllowed === isPruneAllowed) return;
  if (isActive(addon, wantedOf(draft.situation, { name, addon })))
    replaceActive(draft, name, { ...entry, isPruneAllowed });
}

function noteHealthy(draft: Draft, { name, addon }: Named): void {
  const entry = addon.history.at(-1);
  if (entry === undefined) return;
  const { health, failsSince = Infinity } = draft.situation.cluster.rulingOn(name, entry.revision);
  if (health === "lapsed") forgetHealth(draft, { name, addon });
  else if (entry.wasHealthy === true && health === "revoked")
    replaceActive(draft, name, { ...entry, wasHealthy: false });
  else if (entry.wasHealthy !== true && health === "healthy" && hasFinished(addon, entry)) {
    replaceActive(draft, name, { ...entry, wasHealthy: true });
    // Otherwise the version could not return after its folder was missing for a moment.
    const { rejected } = draft.state;
    if (rejected.includes(entry.version.content))
      draft.set({ rejected: rejected.filter((each) => each !== entry.version.content) });
  } else {
    // An earlier version may have been replaced before its Pod template failed. It stays the target if there is no other.
    const earlier = addon.history.slice(0, -1);
    const failed = earlier.filter(({ wasHealthy, revision }) => wasHealthy !== false && revision >= failsSince);
    const targets = earlier.filter(({ wasHealthy }) => wasHealthy);
    if (failed.length > 0 && (targets.length === 0 || targets.some((each) => !failed.includes(each))))
      draft.editAddon(name, ({ history }) => ({
        history: history.map((each) => (failed.includes(each) ? { ...each, wasHealthy: false } : each)),
      }));
  }
}

function hasFinished(addon: Addon, { wasApplied, version }: Entry): boolean {
  return wasApplied === true && !owesHooks(addon, version, "post");
}

function forgetHealth(draft: Draft, { name, addon: { history } }: Named): void {
  if (history.some(({ wasHealthy }) => wasHealthy === true))
    draft.editAddon(name, () => ({
      history: history.map((entry) => (entry.wasHealthy === true ? { ...entry, wasHealthy: undefined } : entry)),
    }));
}

function replaceActive(draft: Draft, name: AddonName, entry: Entry): void {
  draft.editAddon(name, ({ history }) => ({ history: history.with(-1, entry) }));
}
