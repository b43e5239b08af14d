import { type Clock, Singleflight } from "../../async/index.ts";
import { isKeelsonError } from "../../errors/index.ts";
import { type GroupKind, holdsData, type ObjectRef, parseRefKey } from "../../object/index.ts";
import { policiesFrom } from "../deprecated-policies.ts";
import type { DesiredSet } from "../desired.ts";
import type { EngineState, PrunePolicy } from "../engine-types.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Objects } from "../objects.ts";
import type { RemovalPolicies, RemovalPolicy } from "../removal-policy.ts";
import type { Step } from "../step.ts";
import { lookAgainAt, type Obstacle, type Removal } from "../step.ts";
import { Changes } from "./changes.ts";
import { isContainer } from "./contents.ts";
import { isNeeded } from "./dependents.ts";
import { asGoing, goingOf } from "./going.ts";
import { MissingTracker } from "./missing.ts";
import type { findNeeds, Need } from "./needs.ts";
import { NeedsCache, type NeedsCachePorts } from "./needs-cache.ts";
import { Obstacles } from "./obstacles.ts";
import { isConfirmable } from "./other-holds.ts";
import type { RemovalSource } from "./removal-source.ts";
import { judgeRemovals, type PausedUntil, type RemovalContext } from "./removals.ts";
import { isMounted } from "./rollouts.ts";
import { setObjects } from "./set-objects.ts";
import type { Unapplied } from "./unapplied.ts";
import { unappliedOf } from "./unapplied.ts";
import { lastAddonOf } from "./verdict.ts";

/** What a {@link RemovalJudge} works with. */
export interface RemovalJudgePorts {
  readonly clock: Clock;
  /** Looks at the cluster for what speaks against deleting an object; undefined: nothing does. */
  readonly obstacleTo: (ref: ObjectRef, signal: AbortSignal) => Promise<Obstacle | undefined>;
  readonly prune: PrunePolicy;
  readonly objects: Objects;
  readonly source?: RemovalSource | undefined;
  /** See `MissingOptions.isFirstLook`. */
  readonly isFirstLook?: boolean;
  /** See `findNeeds`. Default: nothing is needed. */
  readonly findNeeds?:
    | ((of: Parameters<typeof findNeeds>[1], signal: AbortSignal) => Promise<readonly Need[]>)
    | undefined;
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

/** A judgement of all candidates, and what it was made of. */
interface Judgement {
  readonly removals: ReadonlyMap<string, Removal>;
  readonly generation: number;
  /** Monotonic milliseconds until which it holds, by itself: the first of those that wait has waited long enough then. */
  readonly until: number;
}

/**
 * Keeps what removals depend on beside the objects themselves: what has gone missing, what people have confirmed or paused.
 * All candidates are judged together; the answer is kept for as long as nothing that matters has changed.
 */
export class RemovalJudge {
  readonly #ports: RemovalJudgePorts;
  readonly #missing: MissingTracker;
  /** At the source. */
  readonly #looks: Singleflight<void>;
  /** uids whose removal a person confirmed. */
  readonly #confirmed: Set<string>;
  /** See `RemovalContext.passedOver`. */
  readonly #passedOver: Set<string>;
  readonly #obstacles: Obstacles;
  readonly #changes: Changes = new Changes();
  readonly #needs: NeedsCache;
  /** Read separately, so that a failure to explain a hold delays no deletion. */
  readonly #needsOfHeld: NeedsCache;
  /** See `RemovalEvidence.changeBegan`; undefined before the first set. */
  #changeBegan: number | undefined;
  #isOn = true;
  /** Something is held that another object's step may release. */
  #awaitsSteps = false;
  #isDue = false;
  #pausedUntil: PausedUntil | undefined;
  #judgement: Judgement | undefined;

  constructor(ports: RemovalJudgePorts, state?: EngineState) {
    this.#ports = ports;
    const { isFirstLook = false } = ports;
    this.#looks = new Singleflight(ports.clock, ONE_LOOK_MS);
    this.#missing = new MissingTracker(state?.missing, {
      isPruned: (key) => this.#isPrunable(parseRefKey(key)),
      isFirstLook,
    });
    this.#confirmed = new Set(state?.confirmed);
    this.#passedOver = new Set(state?.passedOver);
    this.#obstacles = new Obstacles(ports.clock);
    this.#changes.begin(state?.changes);
    const needsPorts: NeedsCachePorts = {
      clock: ports.clock,
      find: async (going, signal) => ports.findNeeds?.({ objects: setObjects(ports.objects), going }, signal) ?? [],
      onChange: () => {
        this.#forget();
        ports.onChange?.();
      },
    };
    this.#needs = new NeedsCache(needsPorts);
    this.#needsOfHeld = new NeedsCache({
      ...needsPorts,
      find: (held, signal) =>
        needsPorts.find(held, signal).catch((error: unknown) => {
          if (!isKeelsonError(error) || error.code === "Aborted") throw error;
          return this.#needsOfHeld.needs;
        }),
    });
  }

  /** What becomes of each candidate, by key. */
  judge(): ReadonlyMap<string, Removal> {
    const { clock, objects, source } = this.#ports;
    const { generation } = objects;
    const live = [...objects.candidates].flatMap((row) => (row.live === undefined ? [] : [row.live]));
    const removals = judgeRemovals(this.#ports.prune.isPartial === true ? [] : live, this.#context());
    let until = source === undefined ? Number.POSITIVE_INFINITY : clock.monotonic() + SOURCE_MS;
    for (const removal of removals.values()) until = Math.min(until, lookAgainAt(removal) ?? until);
    const kept = [...removals.values()].filter((removal) => removal.kind === "kept");
    for (const each of kept) if (each.isHidden !== true) this.#missing.markRemoved(each.live.key);
    this.#awaitsSteps = kept.some(
      (each) => each.filter === "change-incomplete" || each.filter === "dependency" || isNeeded(each),
    );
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
    if (removal?.kind === "step" && removal.step.kind === "delete") await this.#lookInto([removal.step.live], signal);
    else if (isNeeded(removal)) await this.#lookInto([removal.live], signal);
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

  /** Looks into all Namespaces and definitions that would be deleted, now or after a wait: what a plan says is what happens then. */
  async lookInside(signal: AbortSignal): Promise<void> {
    await this.#lookInto(
      goingOf(this.judge())
        .filter(({ live }) => !this.#isSettling(live))
        .map(({ live }) => live),
      signal,
    );
    for (const { key } of this.#confirmable()) await this.explainHold(key, signal);
  }

  /** Reads what still needs an object that a user can confirm, so that the reason of its hold names that too. */
  explainHold(key: string, signal: AbortSignal): Promise<void> {
    return this.#needsOfHeld.cover(key, () => this.#confirmable(), signal);
  }

  /** Another set is about to be desired. */
  take(desired: DesiredSet): void {
    // An object that was desired again is not the one whose removal was confirmed: should it leave, it is judged anew.
    for (const uids of [this.#confirmed, this.#passedOver].filter(({ size }) => size > 0))
      for (const row of this.#ports.objects.all)
        if (row.desired !== undefined && row.live !== undefined) uids.delete(row.live.uid);
    const { source, clock } = this.#ports;
    // A source that can be asked knows better what its faults hide, and remembers it in less room.
    const said = source === undefined ? desired : { ...desired, broken: [], isEmpty: false };
    this.#missing.advance(said, clock.monotonic());
    if (this.#changeBegan !== undefined && this.#changeBegan !== source?.changeBegan) {
      const removed = [...this.#ports.objects.candidates].map(({ key }) => key);
      this.#changes.begin(this.#changes.state({ removed, unapplied: this.#unapplied() }));
    }
    this.#changeBegan = source?.changeBegan;
    this.#invalidateNeeds();
    this.#forget();
  }

  /** A step has failed or succeeded: removals that wait for it are judged again, once for a burst of steps. */
  onExecuted(step: Step): void {
    if ("desired" in step) this.#invalidateNeeds();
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
    return lastAddonOf(live, { missing: this.#missing, source: this.#ports.source });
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
    return this.#missing.isFirstLook;
  }

  /** The whole cluster was looked at; `found` are there, beside what is known already, and not desired. */
  endFirstLook(found: readonly string[]): void {
    this.#missing.endFirstLook([...found, ...[...this.#ports.objects.candidates].map(({ key }) => key)]);
    this.#forget();
  }

  /** Holds do not apply to these objects any more, until they are desired again. Every other held object stays held. */
  confirm(uids: Iterable<string>): void {
    const held = [...this.judge().values()].flatMap((each) => (each.kind === "kept" ? [each.live] : []));
    for (const uid of uids) {
      this.#confirmed.add(uid);
      this.#obstacles.confirm(uid);
    }
    const others = held.filter(({ uid }) => !this.#confirmed.has(uid));
    const packages = new Set(held.flatMap((live) => (this.#confirmed.has(live.uid) ? (live.package ?? []) : [])));
    // The user has answered the doubts about the package's removal, so its data is a leftover and delays no delete hook.
    for (const live of others)
      if (holdsData(live.ref) && packages.has(live.package ?? "")) this.#missing.markRemoved(live.key);
    const after = this.judge();
    for (const { key, uid } of others) if (asGoing(after.get(key)) !== undefined) this.#passedOver.add(uid);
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
    this.#missing.merge(missing);
    this.#forget();
  }

  /** What has to survive a restart. `isComplete`: everything live is known; `isUnavailable`: not of this object. */
  state(
    isComplete: boolean,
    isUnavailable: (key: string) => boolean,
  ): Pick<EngineState, "missing" | "confirmed" | "passedOver" | "changes"> {
    const ours = [...this.#ports.objects.candidates].filter(
      ({ live }) => live?.isProven || live?.hasLastApplied || live?.isRestored,
    );
    const keys = [
      ...ours.map(({ key }) => key),
      ...this.#leaving().map(({ key }) => key),
      ...[...this.#missing.keys()].filter(isUnavailable),
    ];
    if (isComplete) this.#missing.retain(new Set(keys));
    const uids = new Set(ours.map(({ live }) => live?.uid));
    const remaining = (all: ReadonlySet<string>): string[] =>
      [...all].filter((uid) => !isComplete || uids.has(uid)).sort();
    const [confirmed, passedOver] = [remaining(this.#confirmed), remaining(this.#passedOver)];
    const missing = this.#missing.state(keys, isComplete);
    const unapplied = this.#unapplied().filter(({ state }) => state !== "soon");
    const changes =
      this.#ports.source === undefined
        ? undefined
        : this.#changes.state({ removed: missing.missing.map(({ key }) => key), unapplied });
    return {
      missing,
      confirmed,
      ...(passedOver.length > 0 && { passedOver }),
      ...(changes === undefined ? {} : { changes }),
    };
  }

  async #lookInto(going: readonly LiveRecord[], signal: AbortSignal): Promise<void> {
    await Promise.all(going.map((live) => this.#lookFor(live, signal)));
  }

  /** A look that fails proves nothing: the object stays until one has shown that nothing speaks against it. */
  async #lookFor({ key, ref, uid }: LiveRecord, signal: AbortSignal): Promise<void> {
    const { obstacleTo } = this.#ports;
    const look = async (): Promise<Obstacle | undefined> => {
      await this.#needs.cover(key, () => this.#mayGo(), signal);
      return isContainer(ref) || isMounted(ref) ? obstacleTo(ref, signal) : undefined;
    };
    const found = await look().catch((error: unknown): Obstacle => {
      if (!isKeelsonError(error) || error.code === "Aborted") throw error;
      const reason = `cannot check whether it is still needed: ${error.message}`;
      return { reason, isPassing: true, isConfirmable: true };
    });
    if (this.#obstacles.set(uid, found)) this.#forget();
  }

  /** While the source is changing, even objects that are never pruned wait. */
  #isSettling({ ref }: LiveRecord): boolean {
    const { source, clock, objects } = this.#ports;
    return !objects.desired.isHeld && source !== undefined && source.restlessUntil(ref) > clock.monotonic();
  }

  /** What is to be deleted unless something needs it. */
  #mayGo(): readonly LiveRecord[] {
    return [...this.judge().values()].flatMap((removal) =>
      isNeeded(removal) ? removal.live : (asGoing(removal)?.live ?? []),
    );
  }

  /** Only a source that can be asked has changes: other sets are computed as a whole. */
  #unapplied(): readonly Unapplied[] {
    const { objects, source } = this.#ports;
    return source === undefined
      ? []
      : unappliedOf(objects.open, { ...objects.desired, policies: this.#policies }, this.#changes, source);
  }

  get #policies(): RemovalPolicies {
    const { objects, prune } = this.#ports;
    return objects.desired.policies ?? policiesFrom(objects.desired, prune);
  }

  /** Computed when the first candidate asks, and once for each change. A plan assumes that its applies succeed. */
  #unappliedSince(isExecuting: boolean): (key: string) => readonly Unapplied[] {
    const byChange = new Map<number, readonly Unapplied[]>();
    const counts = ({ state, file }: Unapplied): boolean => isExecuting || state === "failed" || file === undefined;
    return (key) => {
      const since = this.#changes.thatRemoved(key);
      const found = byChange.get(since) ?? this.#unapplied().filter((each) => each.change >= since && counts(each));
      byChange.set(since, found);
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

  #confirmable(): readonly LiveRecord[] {
    return [...this.judge().values()].filter(isConfirmable).map(({ live }) => live);
  }

  #invalidateNeeds(): void {
    this.#needs.invalidate();
    this.#needsOfHeld.invalidate();
  }

  #forget(): void {
    this.#judgement = undefined;
  }

  #context(): RemovalContext {
    const { clock, objects, prune, source } = this.#ports;
    const uids = new Set<string>();
    if (objects.candidates.size > 0)
      for (const { desired, live } of objects.all) if (desired !== undefined && live !== undefined) uids.add(live.uid);
    const isExecuting = this.#ports.isExecuting?.() ?? false;
    const exists = ({ by }: Need): boolean => objects.get(by)?.live !== undefined;
    return {
      desired: objects.desired,
      missing: this.#missing,
      source,
      obstacles: this.#obstacles.verdicts(),
      isDesiredUid: (uid) => uids.has(uid),
      isPrunable: (ref) => this.#isPrunable(ref),
      isUnlisted: (ref) => !this.#isListed(ref),
      legacyPrune: prune.ignoresLegacy === true ? "ignore" : prune.legacy,
      isListExplicit: prune.isListExplicit,
      policies: cached(this.#policies),
      order: prune.order,
      isExecuting,
      unappliedSince: this.#unappliedSince(isExecuting),
      changeOf: (key) => this.#changes.thatRemoved(key),
      needs: this.#needs.needs.filter(exists),
      needsOfHeld: this.#needsOfHeld.needs.filter(exists),
      needsUntil: this.#needs.until,
      errorOf: (key) => {
        const failure = objects.get(key)?.failure;
        return failure?.isQuick === false ? failure.error.message : undefined;
      },
      confirmed: this.#confirmed,
      passedOver: this.#passedOver,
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
