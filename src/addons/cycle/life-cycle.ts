// The leader's work: accept the files, decide, store the decisions, and only then give them to the engine.
import { Backoff, type Clock, Limiter } from "../../async/index.ts";
import { isAborted, isKeelsonError, KeelsonError } from "../../errors/index.ts";
import type { Term } from "../../runtime/index.ts";
import { withinInterval } from "../config-maps/retry.ts";
import {
  advance,
  claimOf,
  goneBack,
  mustAccept,
  reportOf,
  type Scope,
  type Situation,
  type State,
  unsavedMembers,
} from "../decide/index.ts";
import type { NodeEntries } from "../store/nodes.ts";
import type { CurrentView } from "./current-view.ts";
import type { Edit } from "./edits.ts";
import type { StateKeeper } from "./keeper.ts";

/** The dependencies of a {@link LifeCycle}. */
export interface LifeCyclePorts {
  readonly view: CurrentView;
  readonly keeper: StateKeeper;
  readonly nodes: NodeEntries | undefined;
  /** Undefined unless this process may write. */
  readonly term: () => Term | undefined;
  /** Reads the state again. */
  readonly reload: (signal: AbortSignal) => Promise<void>;
  /** Adds what users have been shown about removed objects. */
  readonly withReports: (situation: Situation) => State;
  /** Adds the notes of revisions. */
  readonly withNotes: (before: State, after: State) => State;
  /** Called when the state has changed, before the engine gets it. */
  readonly onStored: (before: State, after: State) => Promise<void>;
  /** Brings the engine up to date. `unsaved` has the manifests that the state lacks. */
  readonly declare: (unsaved: ReturnType<typeof unsavedMembers>) => Promise<void>;
  readonly clock: Clock;
  /** The longest delay between two attempts to store the state, if that is less than 30 s. A command uses 0. */
  readonly intervalMs: number | undefined;
  readonly signal: AbortSignal;
}

/** One decision can make the next one due. All of them go into one update, up to this many rounds. */
const ROUNDS = 4;
/** Bounds the updates of one step, so that other work is not starved if the inputs keep changing. */
const UPDATES = 8;
const BACKOFF = { baseMs: 1_000, maxMs: 30_000 } as const;
const NOTHING: ReturnType<typeof unsavedMembers> = new Map();

/** Runs the decisions of the core, one update at a time. */
export class LifeCycle {
  readonly #ports: LifeCyclePorts;
  readonly #turns: Limiter = new Limiter(1);
  #waiting: Promise<void> | undefined;
  #isDue = false;
  readonly #backoff: Backoff;
  /** The last attempt to store the state, if it has failed. `until` is the end of its back-off, in monotonic milliseconds. */
  #failed: { readonly error: unknown; readonly until: number } | undefined;

  constructor(ports: LifeCyclePorts) {
    this.#ports = ports;
    this.#backoff = new Backoff(withinInterval(BACKOFF, ports.intervalMs), ports.clock);
  }

  /** Lets the next step try to store the state, even during a back-off. */
  endBackoff(): void {
    this.#failed = undefined;
  }

  /** Whether the last step has left something to decide. */
  get isDue(): boolean {
    return this.#isDue || this.#ports.view.hasEdits;
  }

  /** Runs `work` while no step does. */
  exclusively<T>(work: () => Promise<T>): Promise<T> {
    return this.#turns.run(work);
  }

  /** Decides and stores what is due, and resolves when the engine has the result. A follower only passes on the state. */
  step(): Promise<void> {
    // Callers share a step that has not begun yet.
    this.#waiting ??= Promise.resolve().then(() =>
      this.#turns.run(() => {
        this.#waiting = undefined;
        return this.#step();
      }),
    );
    return this.#waiting;
  }

  async #step(): Promise<void> {
    const { view, keeper, declare, term, signal } = this.#ports;
    if (view.source === undefined) return;
    const within = keeper.isPreview ? signal : term()?.signal;
    await this.#load(within ?? signal);
    if (within === undefined || !keeper.isLoaded) {
      view.edits.reject(new KeelsonError("NotLeader", keeper.readError ?? "this instance is not the leader"));
      await declare(NOTHING);
    } else await this.#decide(within);
    await this.#report(signal);
  }

  async #decide(signal: AbortSignal): Promise<void> {
    const { view, keeper, declare, clock } = this.#ports;
    const failed = keeper.writeError === undefined || view.hasEdits ? undefined : this.#failed;
    if (failed !== undefined && clock.monotonic() < failed.until) {
      await this.#withoutStoring(signal);
      throw failed.error;
    }
    try {
      this.#isDue = true;
      for (let updates = 0; this.#isDue && updates < UPDATES; updates++) {
        this.#isDue = await this.#update(signal);
        await declare(NOTHING);
      }
      this.#backoff.reset();
      if (!this.#isDue) view.settle();
    } catch (error) {
      this.#isDue = false;
      if (isAborted(error) || !keeper.isLoaded) throw error;
      this.#failed = { error, until: clock.monotonic() + this.#backoff.next() };
      await this.#withoutStoring(signal);
      throw error;
    }
  }

  /** Does what needs no write: see `goneBack` and `unsavedMembers`. */
  async #withoutStoring(signal: AbortSignal): Promise<void> {
    const { view, keeper, withNotes, onStored, declare } = this.#ports;
    const before = view.state;
    const next = keeper.writeError === undefined ? before : goneBack(view.situation);
    if (next !== before) {
      keeper.assume(withNotes(before, next));
      view.onState(before);
      await this.#load(signal);
      await onStored(before, keeper.state);
    }
    await declare(unsavedMembers(view.situation));
  }

  /** Makes one update. Resolves to whether another one may be due. */
  async #update(signal: AbortSignal): Promise<boolean> {
    const { view, keeper, reload, withReports, withNotes, onStored } = this.#ports;
    const edits = view.edits.take();
    try {
      await this.#claim(signal);
      const situation = await this.#load(signal);
      if (!keeper.isLoaded) throw new KeelsonError("Unreadable", keeper.readError ?? "");
      const before = situation.state;
      const next = withNotes(before, withReports({ ...situation, state: decided(situation, edits, view.scope) }));
      // Only a write that succeeds ends the waits after one that has failed, so make one even if nothing else is due.
      const isRetry = keeper.writeError !== undefined && !keeper.isPreview;
      const isChanged = next !== before || isRetry || (keeper.isImported && !keeper.isPreview);
      if (isChanged) await keeper.save(isRetry ? { ...next } : next, signal);
      if (isChanged) view.onState(before);
      for (const { done } of edits) done();
      if (isChanged) await this.#load(signal).then(() => onStored(before, keeper.state));
      return isChanged || view.hasEdits;
    } catch (error) {
      if (!isKeelsonError(error, "Conflict")) {
        for (const { fail } of edits) fail(error);
        throw error;
      }
      view.edits.putBack(edits);
      await reload(signal);
      return true;
    }
  }

  /** Loads the manifests that the current situation needs, and returns it. */
  async #load(signal: AbortSignal): Promise<Situation> {
    const { view, keeper, reload } = this.#ports;
    for (let hasReloaded = false; ; ) {
      const { state, source } = view;
      try {
        await view.load(signal);
        if (view.state === state && view.source === source) return view.situation;
      } catch (error) {
        if (!isKeelsonError(error, "Unreadable")) throw error;
        // The leader may have moved the manifest to another pack meanwhile.
        if (hasReloaded) keeper.fail(error);
        else await reload(signal);
        hasReloaded = true;
      }
    }
  }

  /** Raises this node's entry before an accept, so that the others know that they lag even if the state is lost. */
  async #claim(signal: AbortSignal): Promise<void> {
    const { view, keeper, nodes } = this.#ports;
    if (nodes === undefined || !mustAccept(view.situation)) return;
    await nodes.read(signal);
    const entry = claimOf(view.situation);
    if (entry === undefined) return;
    if (keeper.isPreview) view.assumeEntry(entry);
    else await keeper.writeFirst((within) => nodes.report(entry, within), signal);
  }

  async #report(signal: AbortSignal): Promise<void> {
    const { view, keeper, nodes } = this.#ports;
    const { files, node, nodes: entries } = view.situation.leader;
    if (node === undefined || !files?.addons.size || keeper.isPreview || keeper.isImported || !keeper.isLoaded) return;
    await nodes?.report(reportOf(keeper.state, files.digest, entries.get(node)), signal);
  }
}

/** The state after the edits and all decisions that are due. */
function decided(situation: Situation, edits: readonly Edit[], scope: Scope | undefined): State {
  let state = edits.reduce((before, { edit }) => edit({ ...situation, state: before }), situation.state);
  for (let round = 0; round < ROUNDS; round++) {
    const isRevisionOpen = situation.leader.isRevisionOpen || state.revision > situation.state.revision;
    const leader = { ...situation.leader, isRevisionOpen };
    const next = advance({ ...situation, state, leader }, state === situation.state ? scope : undefined);
    if (next === state) break;
    state = next;
  }
  return state;
}
