// Makes a version active. The version's objects move to its add-on in the same update of the state.
import { parseRefKey } from "../../kubernetes/object/index.ts";
import { isProtectedBy } from "./accept.ts";
import type { Draft } from "./draft.ts";
import { type Claim, isPlaced, type Placements, placementsOf } from "./ownership.ts";
import { formerOf, rename } from "./rename.ts";
import { withoutExpired } from "./retention.ts";
import { exists, type Named, type Situation } from "./situation.ts";
import {
  type Addon,
  activeOf,
  type CommitRange,
  type Entry,
  type Item,
  isInstalled,
  type Member,
  type ObjectKey,
  type Removal,
  type Render,
  renderOf,
  UNMANAGED,
  type Version,
} from "./state.ts";
import { continuesTrial, trialsWith } from "./trial.ts";
import { isActive, isRefreshPending } from "./wanted.ts";

/** The decision to make a version active, or to update the objects of the active one. */
export interface Activation extends Claim {
  readonly placements: Placements;
  /** For a rollback: the revision that the rollback restores. */
  readonly restores?: number | undefined;
  readonly automatic?: Entry["automatic"];
}

/** The change of the state that gives an add-on the version that it claims. Undefined if the add-on has that version already. */
export function activationOf(situation: Situation, claim: Claim, restores?: number): Activation | undefined {
  const placements = placementsOf(situation, claim);
  const isDone = isActive(claim.addon, claim.version) && isPlaced(situation, claim.name, placements);
  return isDone ? undefined : { ...claim, placements, restores };
}

/** Stores an activation. */
export function activate(draft: Draft, activation: Activation): void {
  const { name, placements } = activation;
  const former = formerOf(draft.situation, name, placements.keys());
  if (former !== undefined) rename(draft, former, name);
  const before = draft.state.addons.get(name) ?? activation.addon;
  const history = historyWith(draft, before, activation);
  const active = history.at(-1);
  const trials = active && trialsWith(draft.situation, before, active);
  const firstEdit = activation.cause === "files" ? undefined : earliestChange(draft, { name, addon: before });
  for (const [key, member] of placements) draft.putItem(key, itemOf(draft.situation, activation, [key, member]));
  markRemoved(draft, before, activation);
  const addon = {
    ...before,
    ...progressOf(draft.situation, before, activation),
    firstEdit,
    history,
    ...(trials && { trials }),
  };
  const firstRevision = before.firstRevision ?? history[0]?.revision;
  draft.putAddon(name, withoutExpired(draft.situation, { name, addon: { ...addon, firstRevision } }));
}

/**
 * A rollback undoes the last edit, and the pending removals. After a resume, those removals must wait for the same
 * add-ons as before.
 */
function earliestChange(draft: Draft, { name, addon }: Named): number | undefined {
  const pending = draft.itemsOf(name).map(([, { removal }]) => removal?.generation);
  return [addon.firstEdit ?? addon.lastEdit, ...pending].filter((each) => each !== undefined).sort((a, b) => a - b)[0];
}

function historyWith(draft: Draft, addon: Addon, activation: Activation): readonly Entry[] {
  const { name, version, restores, automatic } = activation;
  const earlier = addon.history.slice(0, -1);
  const last = addon.history.at(-1);
  const endsTrial = activation.cause === "files" && continuesTrial(addon, version) && version.isStaged !== true;
  if (isActive(addon, version) || endsTrial) return last === undefined ? [] : [...earlier, { ...last, version }];
  if (!joinsRevision(draft, last, restores))
    draft.set({ revision: draft.state.revision + 1, revisedIn: draft.state.generation });
  const { revision } = draft.state;
  const hasFailed =
    last !== undefined && draft.situation.cluster.rulingOn(name, last.revision).failsSince !== undefined;
  return [
    ...earlier,
    ...(last === undefined ? [] : [{ ...last, until: revision, ...(hasFailed && { wasHealthy: false }) }]),
    {
      revision,
      version,
      restores,
      automatic,
      recreatesByRules: true,
      mayDisplace: true,
      ...originOf(addon, activation),
    },
  ];
}

/** What an entry keeps of the files that have brought its version. A rollback has the descriptor of the entry that it restores. */
function originOf(addon: Addon, activation: Activation): Partial<Entry> {
  const { firstEdit, lastEdit, settings, history } = addon;
  const { cause, version } = activation;
  const commits = commitsOf(addon, activation);
  const { isPruneAllowed } =
    (cause === "files" ? settings : history.findLast((each) => each.version.id === version.id)) ?? {};
  return {
    ...(cause === "files" && firstEdit !== undefined && { edits: [firstEdit, lastEdit] as const }),
    ...(commits && { commits }),
    ...(isPruneAllowed && { isPruneAllowed }),
  };
}

/** The commits that have brought a version. A rollback has none, nor has a render without an edit. */
function commitsOf({ firstEdit, commits }: Addon, { cause }: Activation): CommitRange | undefined {
  return cause === "files" && firstEdit !== undefined ? commits : undefined;
}

/**
 * Whether an activation joins the newest revision. One update of the state is one revision. For a few seconds, further
 * renders of the same change join that revision, but no add-on has two entries in one revision.
 */
function joinsRevision(
  { state, stored, situation }: Draft,
  last: Entry | undefined,
  restores: number | undefined,
): boolean {
  if (state.revisedIn !== state.generation || last?.revision === state.revision) return false;
  return state.revision > stored.revision || (situation.leader.isRevisionOpen && restores === undefined);
}

function itemOf(situation: Situation, claim: Claim, [key, member]: readonly [ObjectKey, Member | undefined]): Item {
  const before = situation.state.inventory.get(key);
  const item = before === undefined || isDeleted(situation, key, before) ? undefined : before;
  const own = {
    addon: claim.name,
    member,
    isProtected: isProtectedBy(claim.addon, key, isDeclared(claim, member) ? undefined : item),
    ...(parseRefKey(key).group.includes(".") && {
      earlier: item?.earlier ?? item?.member?.digest ?? "none",
      beforeSecondRules: item?.beforeSecondRules ?? item?.member?.digest ?? "none",
      beforeThirdRules: item?.beforeThirdRules ?? item?.member?.digest ?? "none",
    }),
  };
  if (item === undefined) return { ...own, since: situation.state.revision, wasCreated: !exists(situation, key) };
  return {
    ...own,
    since: item.since,
    wasCreated: item.wasCreated,
    hasMoved: item.hasMoved === true || item.addon !== claim.name,
  };
}

/**
 * If valid files declare an object, they alone decide whether the object is protected, even if its name appears only in
 * their render.
 */
function isDeclared({ addon, cause }: Claim, member: Member | undefined): boolean {
  return cause === "files" && member !== undefined && addon.source?.error === undefined;
}

/** An object that was removed and is gone is a new object if it returns, even if its item has not been dropped yet. */
function isDeleted(situation: Situation, key: ObjectKey, { removal }: Item): boolean {
  return removal !== undefined && !exists(situation, key);
}

function markRemoved(draft: Draft, addon: Addon, activation: Activation): void {
  const { name, version } = activation;
  const { revision, settled, inventory } = draft.state;
  const cause = removalCause(addon, activation);
  // Without an edit, as in a rollback, the removal is later than all settled changes.
  const edit = addon.firstEdit ?? settled + 1;
  const unsearched = cause === "unmanaged" ? undefined : commitsOf(addon, activation);
  const { isPruneAllowed } = addon.history.at(-1) ?? {};
  const known = { ...(unsearched && { unsearched }), ...(isPruneAllowed && { isPruneAllowed }) };
  // `Unmanaged` also orphans the objects whose prune is pending.
  const keys =
    cause === "unmanaged" ? draft.itemsOf(name).map(([key]) => key) : activeOf(addon).manifests.members.keys();
  for (const key of keys) {
    const item = inventory.get(key);
    if (item?.addon !== name || version.manifests.members.has(key)) continue;
    // An object that an error in the files has hidden may have been removed at any time since that error began.
    const generation = item.member?.isUnread === true ? Math.min(addon.firstError ?? edit, edit) : edit;
    draft.putItem(key, { ...item, removal: { revision, generation, cause, ...known } });
  }
}

function removalCause(addon: Addon, { version, cause }: Activation): Removal["cause"] {
  if (version.id === UNMANAGED.id) return "unmanaged";
  return cause === "files" && isRenderedForApis(addon, version) ? "apis" : "files";
}

function isRenderedForApis(addon: Addon, { render }: Version): boolean {
  return render === addon.next && renderOf(addon, render)?.isForApis === true;
}

function progressOf(situation: Situation, addon: Addon, { name, version, cause }: Activation): Partial<Addon> {
  const render = renderOf(addon, version.render);
  const isRefreshed =
    cause === "files" &&
    render?.input === addon.source?.input &&
    render !== undefined &&
    isRefreshPending(situation, { name, addon });
  return {
    next: supersedesNext(addon, render) ? undefined : addon.next,
    isUninstalled: version.id === UNMANAGED.id || (addon.isUninstalled === true && !isInstalled(version)),
    adopted: render?.id === addon.adopted ? undefined : addon.adopted,
    isBehindFiles: undefined,
    refreshed: isRefreshed ? render.refresh : addon.refreshed,
    renders: addon.renders.map((each) =>
      each === render ? withDeleteHooksDue(each) : withJobsDue(addon, each, render),
    ),
  };
}

/** A rollback to a render with the same input as `next` also drops `next`, so that a resume keeps the restored values. */
function supersedesNext(addon: Addon, render: Render | undefined): boolean {
  return render !== undefined && renderOf(addon, addon.next)?.input === render.input;
}

/** A package that runs again has to run its delete hooks again. */
function withDeleteHooksDue(render: Render): Render {
  return { ...render, hooksDone: { ...render.hooksDone, "pre-delete": 0, "post-delete": 0 } };
}

/**
 * The Jobs that a take-over has found missing count as succeeded only until another version runs. A rollback runs those
 * Jobs again.
 */
function withJobsDue({ history }: Addon, render: Render, activated: Render | undefined): Render {
  const { details } = render;
  if (details?.succeededJobs === undefined || activated === undefined) return render;
  const isReplaced =
    details.id !== activated.details?.id && history.some(({ version }) => version.render === render.id);
  return isReplaced ? { ...render, details: { ...details, succeededJobs: undefined } } : render;
}
