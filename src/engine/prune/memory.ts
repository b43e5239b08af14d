import { addonOf } from "../../manifest/index.ts";
import { parseRefKey } from "../../object/index.ts";
import type { DesiredSet } from "../desired.ts";
import type { EngineState } from "../engine-types.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Kept, Removal } from "../step.ts";
import { isWholePackage, packageKey, type Version } from "./changes.ts";
import { Confirmations } from "./confirmations.ts";
import type { Finding } from "./finding.ts";
import { packageRef } from "./inventory.ts";
import { awaitingProtection } from "./protection.ts";
import { LASTING } from "./removal-source.ts";
import { isPrunable, leavingIn, type Situation, unappliedIn } from "./situation.ts";
import type { Unapplied } from "./unapplied.ts";

/** The part of the engine's state that is about removed objects. */
export type PruneState = Pick<EngineState, "missing" | "confirmed" | "confirmedFindings" | "passedOver" | "changes">;

type Pending = Version & Pick<Unapplied, "state">;

/** How much of the cluster is known when the state is stored. */
export interface Knowledge {
  /** All watches are synced. */
  readonly isComplete: boolean;
  /** Whether the kind of this object cannot be listed. */
  readonly isUnavailable: (key: string) => boolean;
}

/**
 * Maintains the state that pruning needs: the removed objects, the history of source changes, and users' confirmations.
 * Stores and restores all three together.
 */
export class PruneMemory {
  readonly confirmations: Confirmations;
  readonly #situation: Situation;
  /** See `RemovalEvidence.changeBegan`; undefined before the first desired set. */
  #changeBegan: number | undefined;
  /** The keys of the source's errors in the last desired set. Undefined until the first desired set arrives. */
  #errors: readonly string[] | undefined;
  /** True while the current change is the one that follows a stored state. It may have fixed errors that were never seen. */
  #isFirstChange = true;
  /** The keys of the objects that may be missing by accident, for example because their file is empty. */
  readonly #doubted: Set<string> = new Set();
  /** The keys of the removed objects that no error of the last desired set could hide. */
  #undoubted: ReadonlySet<string> = new Set();
  /** The manifests that were not applied yet when Keelson began to ignore the source. See {@link isIgnored}. */
  #suspended: readonly Pending[] = [];
  /** The keys of the objects that the source lacked, according to the last leader. This node's files may be older. */
  #wereMissing: ReadonlySet<string> = new Set();
  /** The uids of the removed objects that still need a confirmation if they are desired for a while. */
  #notConfirmed: readonly string[];

  constructor(situation: Situation, state: EngineState | undefined, isInitialSearch: boolean) {
    const { inventory, prune } = situation;
    this.#situation = situation;
    inventory.open(state?.missing, { isPruned: (key) => isPrunable(prune, parseRefKey(key)), isInitialSearch });
    this.#notConfirmed = state?.passedOver ?? [];
    inventory.requireConfirmation(this.#notConfirmed);
    this.#takeOverChanges(state);
    this.confirmations = new Confirmations(inventory, state?.confirmed, state?.confirmedFindings);
  }

  /** Called before a new desired set takes effect. */
  take(desired: DesiredSet): void {
    const { source, clock, objects, inventory, changes } = this.#situation;
    // Discard the confirmed deletions of objects that are desired again, so that a later removal is evaluated from scratch.
    for (const row of this.confirmations.size > 0 ? objects.all : [])
      if (row.desired !== undefined && row.live !== undefined) this.confirmations.delete(row.live.uid);
    // If a rollback declares a held object again, the inventory drops its entry. The hold must outlast that rollback.
    inventory.requireConfirmation(this.#notConfirmed);
    this.#noteProtections();
    const removed = [...objects.candidates].map(({ key }) => key);
    const isNewChange = this.#beginsChange(desired);
    if (isNewChange) changes.begin(changes.state(removed, this.#unapplied()));
    this.#isFirstChange &&= !isNewChange;
    this.#changeBegan = source?.changeBegan;
    changes.takeInputs(desired);
    const errors = new Set(desired.broken);
    // The key of an error changes when its file is edited. A new error matters only if it may replace an empty file.
    const hasErrorEnded = this.#errors?.some((each) => !errors.has(each)) ?? true;
    const isHidingAgain = this.#doubted.size > 0 && errors.size !== this.#errors?.length;
    // An empty file is not an error, but it also makes objects look removed. `unhidden` lists the objects that seemed to be
    // missing by accident until this desired set, for example because their file was empty and has content again.
    const unhidden = [...this.#doubted].filter((key) => !this.#isDoubted(key));
    for (const key of unhidden) this.#doubted.delete(key);
    if (hasErrorEnded || isHidingAgain || unhidden.length > 0) changes.includeHidden(removed, this.#undoubted);
    if (reportsErrors(desired)) changes.takeErrors(errors);
    this.#errors = [...errors];
    this.#suspended = isIgnored(desired) ? this.#unapplied() : [];
    // If there is a `source`, do not pass its errors to the inventory. The source itself tracks which objects may be missing
    // because of each error. It does so more precisely than the inventory, and with less state.
    const declared = source === undefined ? desired : { ...desired, broken: [], isEmpty: false };
    // An edit that is in progress can remove an object of a delayed package by an override.
    const isOver = !isNewChange && !this.#isFirstChange;
    const changesOf = (addon: string, key: string): readonly number[] =>
      this.#isCopy(key)
        ? changes.thatRemoved(key)
        : changes.ofRemoval(addon, key, isOver && (source?.settlesAt(packageRef(addon)) ?? 0) <= clock.monotonic());
    changes.follow(
      removed,
      (key) => revisionCauseOf(desired, key) !== undefined,
      () => inventory.advance(declared, clock.monotonic(), changesOf),
    );
    const judged = source === undefined || isIgnored(desired) ? [] : inventory.keys();
    this.#undoubted = new Set(judged.filter((key) => !this.#isDoubted(key)));
  }

  /**
   * Records which objects the prune rules have kept. Only a final result (`isFinal`) marks an object as needing a
   * confirmation. A follower's results are not final, because they are not reported to the user.
   */
  noteKept(kept: readonly Kept[], isFinal: (live: LiveRecord) => boolean): void {
    const { source, clock, inventory, objects } = this.#situation;
    for (const { live, isHidden } of kept)
      if (isHidden === true && this.#isDoubted(live.key)) this.#doubted.add(live.key);
    for (const { live, findings = [] } of kept.filter(({ isHidden }) => isHidden !== true)) {
      // Do not set `needsConfirmation` while the files are still changing or the directory is empty. The finding may then
      // exist only because files are missing for a moment.
      const isSettled = !objects.desired.isEmpty && (source?.settlesAt(live.ref) ?? 0) <= clock.monotonic();
      const isPromised = isFinal(live) && isSettled && findings.some(promisesConfirmation);
      inventory.note(live.key, { isRemoved: true, ...(isPromised && { needsConfirmation: true }) });
    }
  }

  /** Merges the state that another leader has stored in the meantime, so that held prunes stay held. */
  remember(state: EngineState): void {
    const { missing, passedOver = [] } = state;
    this.#takeOverChanges(state);
    const { changes, objects } = this.#situation;
    if (reportsErrors(objects.desired)) changes.takeErrors(new Set(this.#errors));
    this.#isFirstChange = true;
    this.#suspended = [];
    this.#notConfirmed = passedOver;
    this.#situation.inventory.merge(missing);
    changes.includeHidden([], this.#undoubted);
    this.#situation.inventory.requireConfirmation(passedOver);
  }

  /** The state that must survive a restart. `removals` is the current result of the prune rules. */
  state({ isComplete, isUnavailable }: Knowledge, removals: readonly Removal[]): PruneState {
    const { objects, source, clock, inventory } = this.#situation;
    const candidates = [...objects.candidates].flatMap(({ live }) => live ?? []);
    inventory.see(candidates);
    const ours = candidates.filter((live) => live.isProven || live.hasLastApplied || live.isRestored);
    const keys = [...[...ours, ...leavingIn(objects)].map(({ key }) => key), ...inventory.keys().filter(isUnavailable)];
    const unapplied = this.#unapplied();
    const unprotected = this.#noteProtections();
    if (isComplete) inventory.retain(new Set(keys));
    inventory.requireConfirmation(unprotected);
    const missing = inventory.state(keys, isComplete);
    const removed = missing.missing.map(({ key }) => key);
    const isOpen = removed[0] !== undefined && (source?.settlesAt(parseRefKey(removed[0])) ?? 0) > clock.monotonic();
    // Do not store manifests that are about to be applied, so that a normal change causes no write of the state. There are
    // two exceptions:
    // - If a deletion is waiting, store all unapplied manifests.
    // - If any manifest is waiting or has failed, also store all unapplied packages. A package's new render may remove
    //   objects, and their prunes must then wait for the waiting or failed manifest.
    const isAwaited = removals.some(({ kind }) => kind === "waiting");
    const hasOthers = unapplied.some(({ state }) => state !== "soon");
    const stored = unapplied.filter(
      (each) => isAwaited || each.state !== "soon" || (hasOthers && isWholePackage(each)),
    );
    const changes = source && this.#situation.changes.state(removed, stored, isOpen);
    const copies = this.#situation.changes.restored.filter((key) => this.#isCopy(key)).sort();
    const withheld = withheldIn(removals).filter((key) => !this.#isDoubted(key));
    const unconfirmed = unconfirmedIn(removals);
    this.#notConfirmed = this.#lastingHolds(unconfirmed, isOpen);
    // The previous Keelson release does not know `needsConfirmation`, and would delete these objects without this list.
    const passedOver = [...new Set([...inventory.unseen, ...unconfirmed.map(({ uid }) => uid)])].sort();
    const uids = new Set(ours.map(({ uid }) => uid));
    return {
      missing,
      ...this.confirmations.state((uid) => !isComplete || uids.has(uid)),
      ...(passedOver.length > 0 && { passedOver }),
      ...(changes && {
        changes: { ...changes, ...(copies.length > 0 && { copies }), ...(withheld.length > 0 && { withheld }) },
      }),
    };
  }

  /**
   * The uids of those `unconfirmed` objects whose hold outlasts their return to the desired set.
   *
   * While files are changing, the objects of a pending package are not added. If it is being copied back, their hold has ended
   * only a moment before they are desired again, and must not carry over to its next upgrade.
   */
  #lastingHolds(unconfirmed: readonly LiveRecord[], isChanging: boolean): readonly string[] {
    const { pending = [] } = this.#situation.objects.desired.policies ?? {};
    const [before, changing] = [
      new Set(this.#notConfirmed),
      new Set(isChanging ? pending.map(({ addon }) => addon) : []),
    ];
    return unconfirmed
      .filter((live) => before.has(live.uid) || !changing.has(live.package ?? ""))
      .map(({ uid }) => uid);
  }

  /** Requires a confirmation for the later deletion of each object that {@link awaitingProtection} finds. Returns their uids. */
  #noteProtections(): readonly string[] {
    const { objects, inventory } = this.#situation;
    const uids = awaitingProtection(objects, new Set(inventory.unseen)).map(({ uid }) => uid);
    inventory.requireConfirmation(uids);
    return uids;
  }

  /**
   * Whether a desired set starts a new source change (see `Changes`). An edit starts a new change, unless it follows the
   * previous edit quickly. Pinning or resuming an add-on also starts a new change. Otherwise the deletions that the pin or
   * resume causes would count as part of the latest edit, and would wait for that unrelated edit to be applied.
   */
  #beginsChange({ policies, isHeld }: DesiredSet): boolean {
    const { source, objects, clock } = this.#situation;
    if (source === undefined || this.#changeBegan === undefined) return false;
    if (this.#changeBegan !== source.changeBegan || (isHeld && !objects.desired.isHeld)) return true;
    const [before = [], now = []] = [objects.desired.policies?.pinned, policies?.pinned];
    const changed = [...before, ...now].find((addon) => before.includes(addon) !== now.includes(addon));
    return changed !== undefined && source.settlesAt(packageRef(changed)) <= clock.monotonic();
  }

  #takeOverChanges(state: EngineState | undefined): void {
    const { changes, objects } = this.#situation;
    const missing = state?.missing.missing.map(({ key }) => key) ?? [];
    this.#wereMissing = new Set([...missing, ...(state?.changes?.copies ?? [])]);
    this.#undoubted = new Set(state?.changes?.withheld);
    changes.takeOver(state?.changes, (key) => this.#wereMissing.has(key) || objects.desired.objects.has(key));
  }

  /** See `ChangesState.copies`. */
  #isCopy(key: string): boolean {
    const { changes, objects } = this.#situation;
    return this.#wereMissing.has(key) && changes.isRestored(key) && revisionCauseOf(objects.desired, key) === "lag";
  }

  #isDoubted(key: string): boolean {
    const [{ source }, ref] = [this.#situation, parseRefKey(key)];
    return (source?.doubtOf(ref, LASTING) ?? source?.protectedBy(ref)) !== undefined;
  }

  /**
   * The manifests that are not applied yet. While Keelson ignores the source (see {@link isIgnored}), they cannot be derived
   * from the desired set. The result then includes those that were unapplied when Keelson began to ignore the source.
   */
  #unapplied(): readonly Pending[] {
    const { objects, changes } = this.#situation;
    const found = unappliedIn(this.#situation);
    if (!isIgnored(objects.desired)) return [...found, ...behindPins(objects.desired, found)];
    const earlier = [...changes.earlier].map(
      ([key, { digest, addon }]): Pending => ({ key, digest, addon, state: "failed" }),
    );
    return [...new Map([...found, ...earlier, ...this.#suspended].map((each) => [each.key, each])).values()];
  }
}

/**
 * Whether Keelson ignores the source: it is empty, the set is pinned, or the leader's files are older than another node's.
 * Keelson then cannot tell from the desired objects which manifests are still unapplied.
 */
function isIgnored({ policies, isEmpty }: DesiredSet): boolean {
  return isEmpty || policies?.isSuspended === true;
}

/** Whether a desired set lists the source's errors. They do not end because the files are missing or outdated. */
function reportsErrors(desired: DesiredSet): boolean {
  return desired.isHeld ? desired.snapshot !== undefined : !isIgnored(desired);
}

/**
 * A pinned add-on runs a stored revision, so its version in the source is not applied. Returns an entry for each such
 * version, unless `known` already has one.
 *
 * These entries delay no prune while the pin lasts. They only record which source changes edited the add-on during the pin.
 * When the add-on is resumed, its deletions count as part of those changes.
 */
function behindPins({ policies }: DesiredSet, known: readonly Pending[]): readonly Pending[] {
  return (policies?.pinned ?? []).flatMap((addon): readonly Pending[] => {
    const [key, digest] = [packageKey(addon), policies?.of(addon).input];
    return digest === undefined || known.some((each) => each.key === key)
      ? []
      : [{ key, digest, addon, state: "waiting", isBehindPin: true }];
  });
}

/** Why a desired object comes from a stored revision; undefined if it comes from the source. */
function revisionCauseOf({ objects, policies }: DesiredSet, key: string): "rollback" | "lag" | undefined {
  const manifest = objects.get(key)?.manifest;
  if (manifest === undefined || policies === undefined) return undefined;
  const { isReviewed, keepsData } = policies.of(addonOf(manifest));
  if (isReviewed === true || keepsData === true) return "rollback";
  return policies.isSuspended === true ? "lag" : undefined;
}

/** The sorted keys of the objects that a rollback or a dependency keeps out of the desired set. */
function withheldIn(removals: readonly Removal[]): readonly string[] {
  return removals.flatMap((each) => (each.kind === "kept" && each.filter === "delayed" ? each.live.key : [])).sort();
}

/** The objects that the rule `not-confirmed` holds. */
function unconfirmedIn(removals: readonly Removal[]): readonly LiveRecord[] {
  return removals
    .filter((removal) => removal.kind === "kept" || removal.kind === "waiting")
    .filter(({ findings }) => findings?.some(({ rule }) => rule === "not-confirmed"))
    .map(({ live }) => live);
}

/**
 * Whether a finding promises the user that the object is deleted only after a confirmation. A leftover (`isLeftOver`)
 * normally gets no such promise: if the user changes the prune settings, it may be pruned automatically. A leftover that
 * contains data is the exception, because deleting data always needs a confirmation.
 */
function promisesConfirmation(finding: Finding): boolean {
  const { effect, rule, isLeftOver } = finding;
  return (
    effect === "confirm" &&
    rule !== "unproven" &&
    (isLeftOver !== true || finding.isData === true || rule === "rollback-data")
  );
}
