import { type Clock, Singleflight } from "../../async/index.ts";
import { type GroupKind, parseRefKey } from "../../object/index.ts";
import { policiesFrom } from "../deprecated-policies.ts";
import type { DesiredSet } from "../desired.ts";
import type { EngineState, PrunePolicy } from "../engine-types.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Objects } from "../objects.ts";
import type { RemovalPolicies, RemovalPolicy } from "../removal-policy.ts";
import { goingObject, isConfirmable, isData, type Kept, lookAgainAt, type Removal, type Step } from "../step.ts";
import { Changes } from "./changes.ts";
import { Confirmations } from "./confirmations.ts";
import { type PausedUntil, type PruneFacts, type Removed, removedOf } from "./facts.ts";
import type { Finding } from "./finding.ts";
import { Inventory } from "./inventory.ts";
import { ClusterReads, type Requests } from "./reads.ts";
import type { RemovalSource } from "./removal-source.ts";
import { judgeRemovals } from "./removals.ts";
import { NEED_RULE_NAMES } from "./rules-needs.ts";
import { sameChangeAs, type Unapplied, unappliedOf } from "./unapplied.ts";

/** What a {@link RemovalJudge} works with. */
export interface RemovalJudgePorts {
  readonly clock: Clock;
  readonly requests: Requests;
  readonly prune: PrunePolicy;
  readonly objects: Objects;
  readonly source?: RemovalSource | undefined;
  /** Shared with the source. Default: one of its own. */
  readonly inventory?: Inventory | undefined;
  /** See `InventoryOptions.isFirstLook`. */
  readonly isFirstLook?: boolean;
  /** Whether steps are being executed, rather than planned. Default: they are not. */
  readonly isExecuting?: () => boolean;
  /** Candidates other than the one that was asked about may be judged differently now. */
  readonly onChange?: () => void;
}

/** Deletes that are sent within so many milliseconds share one look at the source. */
const ONE_LOOK_MS = 50;

/** What the source says is asked for again after so many milliseconds, whoever wants to know. */
const SOURCE_MS = 1_000;

/** Steps that end within this many milliseconds cause one new judgement. */
const TOGETHER_MS = 100;

/** The rules whose holds the step of another object can end. */
const AWAITS_STEPS: ReadonlySet<string> = new Set(["change-incomplete", "dependency", ...NEED_RULE_NAMES]);

/** A judgement of all candidates, and what it was made of. */
interface Judgement {
  readonly removals: ReadonlyMap<string, Removal>;
  readonly generation: number;
  /** Monotonic milliseconds until which it holds, by itself: the first of those that wait has waited long enough then. */
  readonly until: number;
  /** The add-on of every candidate is known. */
  needsNoRecall?: boolean;
}

/** Collects the facts for the prune rules, and keeps their result for as long as no fact has changed. */
export class RemovalJudge {
  readonly #ports: RemovalJudgePorts;
  readonly #inventory: Inventory;
  readonly #changes: Changes;
  readonly #confirmed: Confirmations;
  readonly #reads: ClusterReads;
  /** At the source. */
  readonly #looks: Singleflight<void>;
  /** uids that need a confirmation, from a stored state. They move into the inventory once their objects are seen. */
  readonly #passedOver: Set<string>;
  /** See `RemovalEvidence.changeBegan`; undefined before the first set. */
  #changeBegan: number | undefined;
  #recalled: Promise<void> | undefined;
  #isOn = true;
  /** Something is held that another object's step may release. */
  #awaitsSteps = false;
  #isDue = false;
  #pausedUntil: PausedUntil | undefined;
  #judgement: Judgement | undefined;

  constructor(ports: RemovalJudgePorts, state?: EngineState) {
    const { clock, requests, inventory = new Inventory(), isFirstLook = false } = ports;
    const isPruned = (key: string): boolean => this.#isPrunable(parseRefKey(key));
    this.#ports = ports;
    this.#looks = new Singleflight(clock, ONE_LOOK_MS);
    this.#inventory = inventory.open(state?.missing, { isPruned, isFirstLook });
    this.#changes = new Changes(inventory);
    this.#changes.begin(state?.changes);
    this.#confirmed = new Confirmations(state?.confirmed, state?.confirmedFindings);
    this.#passedOver = new Set(state?.passedOver);
    this.#reads = new ClusterReads({
      clock,
      requests,
      subjects: () => {
        const all = [...this.judge().values()];
        const due = all.flatMap((each) => (isNeeded(each) ? each.live : (goingObject(each) ?? [])));
        return { due, held: all.flatMap((each) => (isConfirmable(each) && !isNeeded(each) ? each.live : [])) };
      },
      isGoing: (key) => goingObject(this.removalOf(key)) !== undefined,
      onChange: (what) => {
        this.#forget();
        if (what === "needs") ports.onChange?.();
      },
    });
  }

  /** What becomes of each candidate, by key. */
  judge(): ReadonlyMap<string, Removal> {
    const { clock, objects, source, isExecuting } = this.#ports;
    const { generation } = objects;
    const live = this.#candidates();
    for (const { key, uid } of this.#passedOver.size > 0 ? live : [])
      if (this.#passedOver.has(uid)) this.#inventory.note(key, { needsConfirmation: true });
    const removals = live.length === 0 ? new Map() : judgeRemovals(live, this.#facts(), this.#confirmed);
    let until = source === undefined ? Number.POSITIVE_INFINITY : clock.monotonic() + SOURCE_MS;
    for (const removal of removals.values()) until = Math.min(until, lookAgainAt(removal) ?? until);
    const kept: readonly Kept[] = [...removals.values()].filter((removal) => removal.kind === "kept");
    for (const { live, findings = [] } of kept.filter(({ isHidden }) => isHidden !== true)) {
      const isPromised = isExecuting?.() === true && findings.some(promisesConfirmation);
      this.#inventory.note(live.key, { isRemoved: true, ...(isPromised && { needsConfirmation: true }) });
    }
    this.#awaitsSteps = kept.some(({ findings = [] }) => findings.some(({ rule }) => AWAITS_STEPS.has(rule)));
    this.#judgement = { removals, generation, until };
    return removals;
  }

  /** What becomes of one candidate: judged with all others, once for as long as nothing speaks against it. */
  removalOf(key: string): Removal | undefined {
    const known = this.#judgement;
    const isValid = known?.generation === this.#ports.objects.generation && this.#ports.clock.monotonic() < known.until;
    return (isValid ? known.removals : this.judge()).get(key);
  }

  /**
   * As {@link removalOf}, after the source, and what would go with the object, were looked at once more: the last word before
   * something is deleted.
   */
  async lastWordOn(key: string, signal: AbortSignal): Promise<Removal | undefined> {
    const removal = this.removalOf(key);
    const due = isNeeded(removal) ? removal.live : removal?.kind === "step" ? goingObject(removal) : undefined;
    if (due !== undefined) await this.#reads.beforeDeleting(due, signal);
    const { source } = this.#ports;
    if (source !== undefined)
      await this.#looks.run("source", signal, () => source.look(signal).then(() => this.#forget()));
    return this.removalOf(key);
  }

  /** Whether the source really says that an object is gone, as far as that is known now. */
  hasLeft(key: string): boolean {
    const { source, clock } = this.#ports;
    const ref = parseRefKey(key);
    if (source === undefined) return true;
    if (source.protectedBy(ref) !== undefined || source.doubtOf(ref) !== undefined) return false;
    return source.restlessUntil(ref) <= clock.monotonic();
  }

  /** Reads all that the rules need for a plan: what a plan says is what happens then. */
  async lookInside(signal: AbortSignal): Promise<void> {
    await this.recall(signal);
    const going = [...this.judge().values()].flatMap((each) => goingObject(each) ?? []);
    await Promise.all(
      going.filter((live) => !this.#isSettling(live)).map((live) => this.#reads.beforeDeleting(live, signal)),
    );
    for (const each of this.judge().values()) if (isConfirmable(each)) await this.explainHold(each.live.key, signal);
  }

  /** Reads what still needs an object that a user can confirm, so that its findings name that too. */
  explainHold(key: string, signal: AbortSignal): Promise<void> {
    return this.#reads.beforeConfirming(key, signal);
  }

  /** Asks the source, once, for the files of the objects that were removed before this process began. */
  async recall(signal: AbortSignal): Promise<void> {
    const { source, onChange } = this.#ports;
    if (this.#recalled !== undefined || source?.recall === undefined) return this.#recalled;
    // Every step asks, and the answer lasts as long as the judgement.
    const known = this.#judgement?.generation === this.#ports.objects.generation ? this.#judgement : undefined;
    if (known?.needsNoRecall === true) return;
    const keys = this.#candidates().flatMap((live) =>
      live.hasApplyEntry && this.lastAddonOf(live) === undefined ? live.key : [],
    );
    if (known !== undefined) known.needsNoRecall = keys.length === 0;
    if (keys.length === 0) return;
    this.#recalled = source.recall(keys, signal).then(() => {
      this.#forget();
      onChange?.();
    });
    return this.#recalled;
  }

  /** Another set is about to be desired. */
  take(desired: DesiredSet): void {
    const { source, clock, objects } = this.#ports;
    // An object that is desired again loses its confirmation: a later removal is evaluated again.
    for (const uids of [this.#confirmed, this.#passedOver].filter(({ size }) => size > 0))
      for (const row of objects.all) if (row.desired !== undefined && row.live !== undefined) uids.delete(row.live.uid);
    if (this.#changeBegan !== undefined && this.#changeBegan !== source?.changeBegan) {
      const removed = [...objects.candidates].map(({ key }) => key);
      this.#changes.begin(this.#changes.state(removed, this.#unapplied()));
    }
    this.#changeBegan = source?.changeBegan;
    // A source that can be asked knows better what its faults hide, and remembers it in less room.
    const said = source === undefined ? desired : { ...desired, broken: [], isEmpty: false };
    this.#inventory.advance(said, clock.monotonic(), (of) => this.#changes.ofRemoval(of));
    this.#reads.invalidate();
    this.#forget();
  }

  /** A step has failed or succeeded: removals that wait for it are judged again, once for a burst of steps. */
  onExecuted(step: Step): void {
    if ("desired" in step) this.#reads.invalidate();
    if (this.#isDue || !this.#awaitsSteps) return;
    this.#isDue = true;
    this.#ports.clock.after(TOGETHER_MS, () => {
      this.#isDue = false;
      this.#ports.onChange?.();
    });
  }

  /** A confirmed change was applied: the same loss at another time needs another confirmation. */
  spend(digest: string): void {
    this.#confirmed.delete(digest);
  }

  /** The add-on that declared an object last, if that is known. */
  lastAddonOf(live: LiveRecord): string | undefined {
    return removedOf(live, { inventory: this.#inventory, source: this.#ports.source }).addon;
  }

  /** Whether an add-on is paused as a whole. */
  isPaused(addon: string): boolean {
    const anyObject = { group: "", kind: "", namespace: "", name: "" };
    return this.#pausedUntil?.(anyObject, undefined, { addon, digest: undefined }) !== undefined;
  }

  /** Whether a user has confirmed this uid or digest. */
  isConfirmed(id: string): boolean {
    return this.#confirmed.has(id);
  }

  /** Whether nobody has looked at the whole cluster yet. */
  get isFirstLook(): boolean {
    return this.#inventory.isFirstLook;
  }

  /** The whole cluster was looked at; `found` are there, beside what is known already, and not desired. */
  endFirstLook(found: readonly string[]): void {
    this.#inventory.endFirstLook([...found, ...[...this.#ports.objects.candidates].map(({ key }) => key)]);
    this.#forget();
  }

  /** Overrides the findings that these objects have now, until they are desired again. Every other held object stays held. */
  confirm(given: Iterable<string>): void {
    const uids = new Set(given);
    const held = [...this.judge().values()].filter((each) => each.kind === "kept");
    const listed = held.filter(({ live }) => uids.has(live.uid));
    const keys = new Set(listed.map(({ live }) => live.key));
    for (const uid of uids) this.#confirmed.add(uid, []);
    // A finding about another object of the same list is not shown, since both are deleted.
    for (const { live, findings = [] } of listed)
      this.#confirmed.add(
        live.uid,
        findings.filter(({ about = "" }) => !keys.has(about)),
      );
    const others = held.filter(({ live }) => !this.#confirmed.has(live.uid));
    const packages = new Set(listed.flatMap(({ live }) => live.package ?? []));
    // The user has answered the doubts about the package's removal, so its data is a leftover and delays no delete hook.
    for (const { live } of others.filter(isData))
      if (packages.has(live.package ?? "")) this.#inventory.note(live.key, { isRemoved: true });
    const after = this.judge();
    for (const { live } of others) if (goingObject(after.get(live.key)) !== undefined) this.#passedOver.add(live.uid);
    this.#forget();
  }

  /** Switches removals on or off. */
  setPrune(isOn: boolean): void {
    this.#isOn = isOn;
    this.#forget();
  }

  setPauses(pausedUntil: PausedUntil | undefined): void {
    this.#pausedUntil = pausedUntil;
    this.#forget();
  }

  /** Takes in what another leader has remembered meanwhile: its holds stay. */
  remember({ missing, changes, passedOver = [] }: EngineState): void {
    for (const uid of passedOver) this.#passedOver.add(uid);
    this.#changes.begin(changes);
    this.#inventory.merge(missing);
    this.#forget();
  }

  /**
   * What has to survive a restart. `isComplete`: everything live is known; `isUnavailable`: not of this object; `isMentioned`: the
   * rest of the state names it.
   */
  state(
    isComplete: boolean,
    isUnavailable: (key: string) => boolean,
    isMentioned: (key: string) => boolean = () => false,
  ): Pick<EngineState, "missing" | "confirmed" | "confirmedFindings" | "passedOver" | "changes"> {
    const { objects, source, clock } = this.#ports;
    const ours = [...objects.candidates].filter(
      ({ live }) => live?.isProven || live?.hasLastApplied || live?.isRestored,
    );
    const keys = [
      ...[...ours, ...this.#leaving()].map(({ key }) => key),
      ...this.#inventory.keys().filter(isUnavailable),
    ];
    const unapplied = this.#unapplied();
    if (isComplete) this.#inventory.retain(new Set(keys), (key) => isMentioned(key) || this.#changes.earlier.has(key));
    const uids = new Set(ours.map(({ live }) => live?.uid));
    const remains = (uid: string): boolean => !isComplete || uids.has(uid);
    const passedOver = [...this.#passedOver].filter(remains).sort();
    const missing = this.#inventory.state(keys, isComplete);
    const removed = missing.missing.map(({ key }) => key);
    const isOpen = removed
      .slice(0, 1)
      .some((key) => (source?.restlessUntil(parseRefKey(key)) ?? 0) > clock.monotonic());
    // What is applied in a moment is worth a write only if a removal waits for it.
    const isAwaited = [...(this.#judgement?.removals.values() ?? [])].some(({ kind }) => kind === "waiting");
    const stored = unapplied.filter(({ state }) => isAwaited || state !== "soon");
    const changes = source && this.#changes.state(removed, stored, isOpen);
    return {
      missing,
      ...this.#confirmed.state(remains),
      ...(passedOver.length > 0 && { passedOver }),
      ...(changes && { changes }),
    };
  }

  /** While the source is changing, even objects that are never pruned wait. */
  #isSettling({ ref }: LiveRecord): boolean {
    const { source, clock, objects } = this.#ports;
    return !objects.desired.isHeld && source !== undefined && source.restlessUntil(ref) > clock.monotonic();
  }

  #candidates(): readonly LiveRecord[] {
    const { objects, prune } = this.#ports;
    return prune.isPartial === true ? [] : [...objects.candidates].flatMap(({ live }) => live ?? []);
  }

  /** Only a source that can be asked has changes: other sets are computed as a whole. */
  #unapplied(): readonly Unapplied[] {
    const { objects, source } = this.#ports;
    return source === undefined
      ? []
      : unappliedOf(objects.open, { ...objects.desired, policies: this.#policies }, { changes: this.#changes, source });
  }

  get #policies(): RemovalPolicies {
    const { objects, prune } = this.#ports;
    return objects.desired.policies ?? policiesFrom(objects.desired, prune);
  }

  /** Computed once for each add-on and change. A plan assumes that its applies succeed. */
  #unappliedWith(isExecuting: boolean): (object: Removed) => readonly Unapplied[] {
    const all = this.#unapplied().filter(({ state, file }) => isExecuting || state === "failed" || file === undefined);
    const known = new Map<string, readonly Unapplied[]>();
    return ({ live: { key }, addon, entry }) => {
      if (all.length === 0) return all;
      const id = `${addon} ${entry.changes}`;
      const found = known.get(id) ?? all.filter(sameChangeAs({ key, addon }, this.#changes));
      known.set(id, found);
      return found;
    };
  }

  #leaving(): readonly LiveRecord[] {
    return [...this.#ports.objects.open].flatMap(({ desired, live }) => (desired === undefined && live ? [live] : []));
  }

  #isListed(ref: GroupKind): boolean {
    return this.#ports.prune.kinds.some(({ kind, group }) => kind === ref.kind && group === ref.group);
  }

  #isPrunable(ref: GroupKind): boolean {
    return this.#ports.prune.allKinds || this.#isListed(ref);
  }

  #forget(): void {
    this.#judgement = undefined;
  }

  #facts(): PruneFacts {
    const { clock, objects, prune, source } = this.#ports;
    const uids = new Set<string>();
    for (const { desired, live } of objects.all) if (desired !== undefined && live !== undefined) uids.add(live.uid);
    const isExecuting = this.#ports.isExecuting?.() ?? false;
    const read = this.#reads.facts;
    return {
      ...read,
      needs: read.needs.filter(({ by }) => objects.get(by)?.live !== undefined),
      desired: objects.desired,
      inventory: this.#inventory,
      source,
      isDesiredUid: (uid) => uids.has(uid),
      isPrunable: (ref) => this.#isPrunable(ref),
      isUnlisted: (ref) => !this.#isListed(ref),
      legacyPrune: prune.ignoresLegacy === true ? "ignore" : prune.legacy,
      isListExplicit: prune.isListExplicit,
      policies: cached(this.#policies),
      order: prune.order,
      isExecuting,
      unappliedWith: this.#unappliedWith(isExecuting),
      changeOf: (key) => this.#changes.thatRemoved(key)[0],
      errorOf: (key) => {
        const failure = objects.get(key)?.failure;
        return failure?.isQuick === false ? failure.error.message : undefined;
      },
      isOff: prune.isOff || !this.#isOn,
      now: clock.monotonic(),
      pruneSettleMs: prune.settleMs,
      pausedUntil: this.#pausedUntil,
      pruneLimit: prune.limit,
      leaving: this.#leaving(),
      countOurs: () => [...objects.all].filter(({ live }) => live?.isProven).length,
    };
  }
}

/** Whether an object is held for a need, which has to be read again before the hold can end. */
export function isNeeded(removal: Removal | undefined): removal is Kept & { readonly untilMs: number } {
  return removal?.kind === "kept" && NEED_RULE_NAMES.has(removal.filter);
}

/** The other leftovers last until a user changes a prune setting, which is a decision about them. */
function promisesConfirmation(finding: Finding): boolean {
  const { effect, rule, isLeftOver } = finding;
  return (
    effect === "confirm" &&
    rule !== "unproven" &&
    (isLeftOver !== true || finding.isData === true || rule === "rollback-data")
  );
}

/** Asks once for each add-on. */
function cached(policies: RemovalPolicies): Pick<RemovalPolicies, "of"> {
  const known = new Map<string | undefined, RemovalPolicy>();
  return {
    of(addon) {
      const policy = known.get(addon) ?? policies.of(addon);
      known.set(addon, policy);
      return policy;
    },
  };
}
