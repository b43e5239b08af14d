import { type Clock, Singleflight } from "../../async/index.ts";
import { isKeelsonError } from "../../errors/index.ts";
import { type GroupKind, type ObjectRef, parseRefKey } from "../../object/index.ts";
import type { DesiredSet } from "../desired.ts";
import type { EngineState, PrunePolicy } from "../engine-types.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Objects } from "../objects.ts";
import { lookAgainAt, type Obstacle, type Removal } from "../step.ts";
import { isContainer } from "./contents.ts";
import { MissingTracker } from "./missing.ts";
import type { Verdict } from "./prune-filters.ts";
import type { RemovalSource } from "./removal-source.ts";
import { goingOf, judgeRemovals, type PausedUntil, type RemovalContext } from "./removals.ts";
import { isMounted } from "./rollouts.ts";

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
}

/** Deletes that are sent within so many milliseconds share one look at the source. */
const ONE_LOOK_MS = 50;

/** What the source says is asked for again after so many milliseconds, whoever wants to know. */
const SOURCE_MS = 1_000;

/** After so many milliseconds it is looked again for what speaks against a delete, and whether a passing obstacle has gone. */
const OBSTACLE_MS = 10 * 60_000;
const PASSING_MS = 10_000;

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
  /** What speaks against deletes, by uid, and until when that counts. */
  readonly #obstacles: Map<string, Obstacle & { readonly untilMs: number }> = new Map();
  /** The reasons that a person has confirmed. */
  readonly #confirmedObstacles: Map<string, string> = new Map();
  #isOn = true;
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
  }

  /** What becomes of each candidate, by key. */
  judge(): ReadonlyMap<string, Removal> {
    const { clock, objects, source } = this.#ports;
    const { generation } = objects;
    const live = [...objects.candidates].flatMap((row) => (row.live === undefined ? [] : [row.live]));
    const removals = judgeRemovals(live, this.#context());
    let until = source === undefined ? Number.POSITIVE_INFINITY : clock.monotonic() + SOURCE_MS;
    for (const removal of removals.values()) until = Math.min(until, lookAgainAt(removal) ?? until);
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
      goingOf(this.judge()).map(({ live }) => live),
      signal,
    );
  }

  /** Another set is about to be desired. */
  take(desired: DesiredSet): void {
    // An object that was desired again is not the one whose removal was confirmed: should it leave, it is judged anew.
    if (this.#confirmed.size > 0)
      for (const row of this.#ports.objects.all)
        if (row.desired !== undefined && row.live !== undefined) this.#confirmed.delete(row.live.uid);
    const { source, clock } = this.#ports;
    // A source that can be asked knows better what its faults hide, and remembers it in less room.
    const said = source === undefined ? desired : { ...desired, broken: [], isEmpty: false };
    this.#missing.advance(said, clock.monotonic());
    this.#forget();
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

  /** Holds do not apply to these objects any more, until they are desired again. */
  confirm(uids: Iterable<string>): void {
    for (const uid of uids) {
      this.#confirmed.add(uid);
      // What comes into a Namespace afterwards was not confirmed with it.
      const obstacle = this.#obstacles.get(uid);
      if (obstacle !== undefined) this.#confirmedObstacles.set(uid, obstacle.reason);
    }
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
  remember({ missing }: EngineState): void {
    this.#missing.merge(missing);
    this.#forget();
  }

  /** What has to survive a restart. `isComplete`: everything live is known; `isUnavailable`: not of this object. */
  state(isComplete: boolean, isUnavailable: (key: string) => boolean): Pick<EngineState, "missing" | "confirmed"> {
    const ours = [...this.#ports.objects.candidates].filter(({ live }) => live?.isProven || live?.hasLastApplied);
    const keys = [
      ...ours.map(({ key }) => key),
      ...this.#leaving().map(({ key }) => key),
      ...[...this.#missing.keys()].filter(isUnavailable),
    ];
    if (isComplete) this.#missing.retain(new Set(keys));
    const uids = new Set(ours.map(({ live }) => live?.uid));
    const confirmed = [...this.#confirmed].filter((uid) => !isComplete || uids.has(uid)).sort();
    return { missing: this.#missing.state(keys, isComplete), confirmed };
  }

  async #lookInto(going: readonly LiveRecord[], signal: AbortSignal): Promise<void> {
    const looks = going.filter(({ ref }) => isContainer(ref) || isMounted(ref));
    if (looks.length === 0) return;
    await Promise.all(looks.map((live) => this.#lookFor(live, signal)));
    this.#forget();
  }

  /** A look that fails proves nothing: the object stays until one has shown that nothing speaks against it. */
  async #lookFor({ ref, uid }: LiveRecord, signal: AbortSignal): Promise<void> {
    const { obstacleTo, clock } = this.#ports;
    const found = await obstacleTo(ref, signal).catch((error: unknown): Obstacle => {
      if (!isKeelsonError(error) || error.code === "Aborted") throw error;
      const reason = `whether it is still needed cannot be seen: ${error.message}`;
      return { reason, isPassing: true, isConfirmable: true };
    });
    const untilMs = clock.monotonic() + (found?.isPassing === true ? PASSING_MS : OBSTACLE_MS);
    if (found === undefined) this.#obstacles.delete(uid);
    else this.#obstacles.set(uid, { ...found, untilMs });
  }

  /** What nobody has confirmed, and was found a while ago at most: then it is looked for again. */
  #obstaclesNow(): ReadonlyMap<string, Verdict> {
    const now = this.#ports.clock.monotonic();
    const verdicts = new Map<string, Verdict>();
    for (const [uid, { reason, isPassing, isConfirmable, untilMs }] of this.#obstacles) {
      if (untilMs <= now) this.#obstacles.delete(uid);
      else if (this.#confirmedObstacles.get(uid) === reason) continue;
      else if (!isConfirmable) verdicts.set(uid, { kind: "wait", untilMs, reason });
      else verdicts.set(uid, { kind: "keep", reason, isConfirmable, ...(isPassing ? { untilMs } : {}) });
    }
    return verdicts;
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

  #context(): RemovalContext {
    const { clock, objects, prune, source } = this.#ports;
    const uids = new Set<string>();
    if (objects.candidates.size > 0)
      for (const { desired, live } of objects.all) if (desired !== undefined && live !== undefined) uids.add(live.uid);
    return {
      desired: objects.desired,
      missing: this.#missing,
      source,
      obstacles: this.#obstaclesNow(),
      isDesiredUid: (uid) => uids.has(uid),
      isPrunable: (ref) => this.#isPrunable(ref),
      isUnlisted: (ref) => !this.#isListed(ref),
      legacyPrune: prune.legacy,
      confirmed: this.#confirmed,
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
