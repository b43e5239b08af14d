import type { Clock } from "../../../async/index.ts";
import type { KubeObject } from "../../../object/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { CURRENT_ANNOTATION, DRAINING, isUnavailable, judgeSlot, NODE_STATES, type Slot } from "../api/index.ts";
import { type Annotation, annotate } from "./annotate.ts";
import { DrainStates } from "./drain-states.ts";
import type { DrainRecord, DrainView } from "./view.ts";

interface Options extends Term {
  readonly clock: Clock;
  readonly view: DrainView;
  readonly namespace: string;
}

/**
 * Tracks which nodes occupy a drain slot, that is, count toward their pool's `maxUnavailable`. One instance lasts for one
 * leadership term. Stays correct even if the informer caches lag.
 */
export class SlotLedger {
  /**
   * The nodes that have taken a slot in this leadership term. A node in this set still counts as unavailable if its node
   * state is deleted before the informer cache shows our cordon.
   */
  readonly holders: Set<string> = new Set();
  readonly #options: Options;
  readonly #answers: DrainStates;

  constructor(options: Options) {
    this.#options = options;
    this.#answers = new DrainStates(options.clock);
  }

  /** Loads the current drain states. Await it before calling {@link judge}. */
  load(): Promise<void> {
    return this.#answers.load(this.#options);
  }

  /**
   * Call with a node's record from the informer cache. Once the cache reflects our last write of the drain state, the local
   * copy of that write is dropped.
   */
  confirm(record: DrainRecord): void {
    this.#answers.confirm(record);
  }

  /** Call when a node state is deleted. */
  forget(name: string): void {
    this.#answers.forget(name);
  }

  /** Like {@link judge}, but uses only the informer caches. Use it to decide that a node must wait, never to grant a slot. */
  estimate(name: string): Slot {
    const { view } = this.#options;
    return judgeSlot(name, view.groupOf(name), (other) =>
      view.nodeOf(other)?.isCordoned ? DRAINING : view.stateOf(other)?.slotState,
    );
  }

  /** Whether the node's pool has a free slot. */
  judge(name: string): Slot {
    const { view } = this.#options;
    return judgeSlot(name, view.groupOf(name), (other) =>
      this.holders.has(other) || view.nodeOf(other)?.isCordoned
        ? DRAINING
        : this.#answers.currentOf(other, view.stateOf(other)),
    );
  }

  /** Whether the node will never be drained, because it has no config daemon and occupies no drain slot. */
  isAbandoned(name: string): boolean {
    const { view } = this.#options;
    const [node, state] = [view.nodeOf(name), view.stateOf(name)];
    if (node === undefined || view.hasDaemon(node) || state?.isOwned === false || this.holders.has(name)) return false;
    return !isUnavailable(this.#answers.currentOf(name, state));
  }

  /** Sets the drain state that the config daemon waits for, and returns the updated node state. */
  async answer(state: KubeObject, value: string, how: Omit<Annotation, "key" | "value"> = {}): Promise<KubeObject> {
    const annotation = { key: CURRENT_ANNOTATION, value, ...how };
    try {
      const written = await annotate(state, annotation, { ...this.#options, resource: NODE_STATES });
      this.#answers.note(written);
      return written;
    } catch (error) {
      this.#answers.doubt();
      throw error;
    }
  }
}
