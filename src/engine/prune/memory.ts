import { parseRefKey } from "../../object/index.ts";
import type { DesiredSet } from "../desired.ts";
import type { EngineState } from "../engine-types.ts";
import type { Kept } from "../step.ts";
import { Confirmations } from "./confirmations.ts";
import type { Finding } from "./finding.ts";
import { isPrunable, leavingIn, type Situation } from "./situation.ts";

/** The part of the engine's state that is about removed objects. */
export type PruneState = Pick<EngineState, "missing" | "confirmed" | "confirmedFindings" | "passedOver">;

/** How much of the cluster is known when the state is stored. */
export interface Knowledge {
  /** All watches are synced. */
  readonly isComplete: boolean;
  /** Whether the kind of this object cannot be listed. */
  readonly isUnavailable: (key: string) => boolean;
}

/** Keeps what was reported about removed objects, and what users have confirmed. */
export class PruneMemory {
  readonly confirmations: Confirmations;
  readonly #situation: Situation;

  constructor(situation: Situation, state: EngineState | undefined, isInitialSearch: boolean) {
    const { inventory, prune } = situation;
    this.#situation = situation;
    inventory.open(state?.missing, { isPruned: (key) => isPrunable(prune, parseRefKey(key)), isInitialSearch });
    inventory.requireConfirmation(state?.passedOver);
    this.confirmations = new Confirmations(inventory, state?.confirmed, state?.confirmedFindings);
  }

  /** Called before a new desired set takes effect. */
  take(desired: DesiredSet): void {
    const { source, clock, objects, inventory } = this.#situation;
    // Discard the confirmed deletions of objects that are desired again, so that a later removal is evaluated from scratch.
    for (const row of this.confirmations.size > 0 ? objects.all : [])
      if (desired.objects.has(row.key) && row.live !== undefined) this.confirmations.delete(row.live.uid);
    // A `source` knows better which objects its errors may hide.
    inventory.advance(source === undefined ? desired : { ...desired, broken: [], isEmpty: false }, clock.monotonic());
  }

  /**
   * Records which objects the prune rules have kept. Only a final result marks an object as needing a confirmation. A
   * follower's results are not final, because they are not reported to the user.
   */
  noteKept(kept: readonly Kept[], isFinal: boolean): void {
    const { source, clock, inventory, objects } = this.#situation;
    for (const { live, findings = [] } of kept.filter(({ isHidden }) => isHidden !== true)) {
      // Do not set `needsConfirmation` while the files are still changing or the directory is empty. The finding may then
      // exist only because files are missing for a moment.
      const isSettled = !objects.desired.isEmpty && (source?.settlesAt(live.ref) ?? 0) <= clock.monotonic();
      const isPromised = isFinal && isSettled && findings.some(promisesConfirmation);
      inventory.note(live.key, { isRemoved: true, ...(isPromised && { needsConfirmation: true }) });
    }
  }

  /** Merges the state that another leader has stored in the meantime, so that held prunes stay held. */
  remember({ missing, passedOver }: EngineState): void {
    this.#situation.inventory.merge(missing);
    this.#situation.inventory.requireConfirmation(passedOver);
  }

  /** The state that must survive a restart. */
  state({ isComplete, isUnavailable }: Knowledge): PruneState {
    const { objects, inventory } = this.#situation;
    const candidates = [...objects.candidates].flatMap(({ live }) => live ?? []);
    inventory.see(candidates);
    const ours = candidates.filter((live) => live.isProven || live.hasLastApplied || live.isRestored);
    const keys = [...[...ours, ...leavingIn(objects)].map(({ key }) => key), ...inventory.keys().filter(isUnavailable)];
    if (isComplete) inventory.retain(new Set(keys));
    const [uids, passedOver] = [new Set(ours.map(({ uid }) => uid)), inventory.unseen.toSorted()];
    return {
      missing: inventory.state(keys, isComplete),
      ...this.confirmations.state((uid) => !isComplete || uids.has(uid)),
      ...(passedOver.length > 0 && { passedOver }),
    };
  }
}

/**
 * Whether a finding promises the user that the object is deleted only after a confirmation. A leftover (`isLeftOver`)
 * normally gets no such promise: if the user changes the prune settings, it may be pruned automatically. A leftover that
 * contains data is the exception, because deleting data always needs a confirmation.
 */
function promisesConfirmation({ effect, rule, isLeftOver, isData, doubt }: Finding): boolean {
  if (effect !== "confirm" || rule === "unproven" || doubt !== undefined) return false;
  return isLeftOver !== true || isData === true || rule === "rollback-data";
}
