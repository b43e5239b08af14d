import type { DesiredSet } from "../desired.ts";
import type { EngineState } from "../engine-types.ts";
import type { LiveRecord } from "../live/record.ts";
import type { Kept } from "../step.ts";
import { Confirmations } from "./confirmations.ts";
import type { Finding } from "./finding.ts";
import { type Remaining, setIn } from "./removed-objects.ts";
import { isPrunable, leavingIn, type Situation } from "./situation.ts";

/** The part of the engine's state that is about removed objects. */
export type PruneState = Pick<EngineState, "missing" | "confirmed" | "confirmedFindings" | "passedOver">;

/** Keeps what users have confirmed, and tells the controller what they were shown. */
export class PruneMemory {
  readonly confirmations: Confirmations;
  readonly #situation: Situation;
  /** See `EngineState.passedOver`. A uid leaves once its object is found. */
  #passedOver: Set<string>;

  constructor(situation: Situation, state: EngineState | undefined) {
    this.#situation = situation;
    this.#passedOver = new Set(state?.passedOver);
    this.confirmations = new Confirmations(situation.verdicts, state?.confirmed, state?.confirmedFindings);
  }

  /** Called before a new desired set takes effect. */
  take(desired: DesiredSet): void {
    const { objects, verdicts } = this.#situation;
    // Discard the confirmed deletions of objects that are desired again, so that a later removal is evaluated from scratch.
    for (const row of this.confirmations.size > 0 ? objects.all : [])
      if (desired.objects.has(row.key) && row.live !== undefined) this.confirmations.delete(row.live.uid);
    verdicts.take(desired);
  }

  /** Called with the removed objects in the cluster, before they are judged. */
  see(candidates: readonly LiveRecord[]): void {
    for (const { key, uid } of this.#passedOver.size > 0 ? candidates : [])
      if (this.#passedOver.delete(uid)) this.#situation.verdicts.note(key, { needsConfirmation: true });
  }

  /** Notes which objects the prune rules have kept. A follower's results are not final, and so promise no confirmation. */
  noteKept(kept: readonly Kept[], isFinal: boolean): void {
    const { verdicts, objects, prune } = this.#situation;
    // While the files are changing or the directory is empty, a finding may exist only because files are missing for a moment.
    const isSettled = kept.length > 0 && !objects.desired.isEmpty && verdicts.isSettling !== true;
    for (const { live, findings = [] } of kept.filter(({ isHidden }) => isHidden !== true)) {
      const isPromised = isFinal && isSettled && findings.some(promisesConfirmation);
      const isLeftOver = !isPrunable(prune, live.ref);
      verdicts.note(live.key, setIn({ isRemoved: true, isLeftOver, needsConfirmation: isPromised }));
    }
  }

  /** Merges the state that another leader has stored in the meantime, so that held prunes stay held. */
  remember({ missing, passedOver }: EngineState): void {
    this.#situation.verdicts.remember(missing);
    this.#passedOver = new Set(passedOver);
  }

  /** The state that must survive a restart. */
  state({ isComplete, isUnavailable }: Omit<Remaining, "keys">): PruneState {
    const { objects, verdicts } = this.#situation;
    const candidates = [...objects.candidates].flatMap(({ live }) => live ?? []);
    this.see(candidates);
    if (isComplete) this.#passedOver.clear();
    const ours = candidates.filter((live) => live.isProven || live.hasLastApplied || live.isRestored);
    const keys = [...ours, ...leavingIn(objects)].map(({ key }) => key);
    const uids = new Set(ours.map(({ uid }) => uid));
    return {
      missing: verdicts.save({ keys, isComplete, isUnavailable }),
      ...this.confirmations.state((uid) => !isComplete || uids.has(uid)),
      ...(this.#passedOver.size > 0 && { passedOver: [...this.#passedOver].sort() }),
    };
  }
}

/**
 * Whether a finding promises the user that the object is deleted only after a confirmation. A leftover (`isLeftOver`)
 * normally gets no such promise: if the user changes the prune settings, it may be pruned automatically. A leftover that
 * contains data is the exception, because deleting data always needs a confirmation. A finding `about` another object ends
 * with that object.
 */
function promisesConfirmation({ effect, rule, isLeftOver, isData, doubt, about, isProvisional }: Finding): boolean {
  if (isProvisional === true) return false;
  if (effect !== "confirm" || rule === "unproven" || doubt !== undefined || about !== undefined) return false;
  return isLeftOver !== true || isData === true || rule === "rollback-data";
}
