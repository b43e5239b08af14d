import type { Clock } from "./clock.ts";
import type { Heartbeat } from "./watchdog.ts";

/** Options of a {@link WorkQueue}. */
export interface WorkQueueOptions {
  /** Maximum number of keys processed concurrently. Keys of higher phases do not count, so if they hang they delay no lower one. */
  readonly concurrency: number;
  readonly clock: Clock;
  /** Processes one key; must not reject. Never called concurrently for the same key. */
  readonly work: (key: string) => Promise<void>;
  /** Returns a key's phase. A key waits until the keys of all lower phases are done. Default: all keys share one phase. */
  readonly phaseOf?: (key: string) => number;
  /**
   * Milliseconds after which a running key no longer blocks higher phases; default 3,000. Without this limit, one request
   * that hangs in an admission webhook would block all higher phases.
   */
  readonly patienceMs?: number;
  /**
   * Lets the watchdog detect hanging work. The queue counts as stuck if a key has been running for longer than
   * `WORK_WITHIN_MS`.
   */
  readonly heartbeat?: Heartbeat | undefined;
}

/**
 * The watchdog deadline for processing one key. Normal work never takes this long, even if all its requests time out and
 * are retried.
 */
const WORK_WITHIN_MS = 15 * 60_000;

/** One queued or running key. */
interface Item {
  readonly key: string;
  /** The key's phase and monotonic start time while it runs; undefined while it waits. */
  running: { readonly phase: number; readonly since: number } | undefined;
  /**
   * The earliest monotonic time at which the key's next run may start. Undefined if the key is running and no further run is
   * queued.
   */
  at: number | undefined;
  /** The phase under which this item is listed in `#ready`. */
  phase: number;
}

/**
 * A work queue of keys, with phases and delays. A key is queued at most once and never processed concurrently. A key
 * that is added while it is running is processed again afterwards.
 */
export class WorkQueue {
  readonly #options: WorkQueueOptions;
  readonly #patienceMs: number;
  readonly #items: Map<string, Item> = new Map();
  /** Items that are not delayed and are waiting to start, by phase, oldest first. */
  readonly #ready: Map<number, Set<Item>> = new Map();
  /** Items whose start time is still in the future. */
  readonly #delayed: Set<Item> = new Set();
  /** Running items, in start order. */
  readonly #running: Set<Item> = new Set();
  /** The timer of the earliest delayed key. */
  #timer: { readonly at: number; readonly cancel: () => void } | undefined;
  #idle: PromiseWithResolvers<void> | undefined;
  #cancelPatience: (() => void) | undefined;
  #isPaused = false;
  #isClosed = false;
  #isPumpDue = false;

  constructor(options: WorkQueueOptions) {
    this.#options = options;
    this.#patienceMs = options.patienceMs ?? 3_000;
  }

  /**
   * Queues `key` to start at the monotonic time `at` (default: now). If the key is already queued, the earlier time wins.
   * `at` is a point in time, not a delay, so that several keys can get exactly the same start time and then run in phase
   * order.
   */
  add(key: string, at: number = Number.NEGATIVE_INFINITY): void {
    if (this.#isClosed) return;
    const item = this.#items.get(key) ?? { key, running: undefined, at: undefined, phase: 0 };
    if (item.at !== undefined && item.at <= at) return;
    this.#items.set(key, item);
    this.#delayed.delete(item);
    item.at = at;
    if (item.running === undefined) this.#place(item, at);
  }

  /** Starts nothing new until {@link resume}. Running work continues. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#pump();
  }

  /** Drops all queued keys. Running work continues. */
  clear(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#delayed.clear();
    this.#ready.clear();
    this.#items.clear();
    for (const item of this.#running) {
      item.at = undefined;
      this.#items.set(item.key, item);
    }
    this.#settle();
  }

  /** Drops all queued keys and accepts no new ones. */
  close(): void {
    this.#isClosed = true;
    this.#cancelPatience?.();
    this.clear();
  }

  /** Resolves when no key is ready or running. Delayed keys are ignored. */
  whenIdle(): Promise<void> {
    if (this.isIdle) return Promise.resolve();
    this.#idle ??= Promise.withResolvers();
    return this.#idle.promise;
  }

  get isIdle(): boolean {
    return this.#running.size === 0 && this.#ready.size === 0;
  }

  /** Puts the item in `#ready` if the time `at` has been reached, otherwise in `#delayed`. */
  #place(item: Item, at: number): void {
    if (at > this.#options.clock.monotonic()) {
      this.#delayed.add(item);
      this.#setTimer(at);
      return;
    }
    item.at = Number.NEGATIVE_INFINITY;
    item.phase = this.#options.phaseOf?.(item.key) ?? 0;
    const ready = this.#ready.get(item.phase) ?? new Set();
    this.#ready.set(item.phase, ready.add(item));
    this.#pumpSoon();
  }

  #setTimer(at: number): void {
    if (this.#timer !== undefined && this.#timer.at <= at) return;
    this.#timer?.cancel();
    const cancel = this.#options.clock.after(at - this.#options.clock.monotonic(), () => this.#onTimer());
    this.#timer = { at, cancel };
  }

  /** Moves items whose delay has ended to `#ready`, and sets the timer for the next delayed item. */
  #onTimer(): void {
    this.#timer = undefined;
    const waiting = [...this.#delayed];
    this.#delayed.clear();
    for (const item of waiting) this.#place(item, item.at ?? 0);
  }

  /** Starts the ready keys in a microtask, so that keys added together start in phase order, not in insertion order. */
  #pumpSoon(): void {
    if (this.#isPumpDue) return;
    this.#isPumpDue = true;
    queueMicrotask(() => {
      this.#isPumpDue = false;
      this.#pump();
    });
  }

  #pump(): void {
    while (!this.#isPaused && !this.#isClosed) {
      const phase = Math.min(...this.#ready.keys());
      const ready = this.#ready.get(phase);
      const [item] = ready ?? [];
      if (item === undefined || this.#isFull(phase) || this.#isHeldBack(phase)) break;
      ready?.delete(item);
      if (ready?.size === 0) this.#ready.delete(phase);
      this.#start(item);
    }
    this.#settle();
  }

  #isFull(phase: number): boolean {
    let count = 0;
    for (const { running } of this.#running) if ((running?.phase ?? 0) <= phase) count += 1;
    return count >= this.#options.concurrency;
  }

  #isHeldBack(phase: number): boolean {
    const now = this.#options.clock.monotonic();
    let earliest = Number.POSITIVE_INFINITY;
    for (const { running } of this.#running) {
      const patienceEnds = (running?.since ?? 0) + this.#patienceMs;
      if (running !== undefined && running.phase < phase && patienceEnds > now)
        earliest = Math.min(earliest, patienceEnds);
    }
    if (earliest === Number.POSITIVE_INFINITY) return false;
    this.#cancelPatience?.();
    this.#cancelPatience = this.#options.clock.after(earliest - now, () => this.#pump());
    return true;
  }

  #start(item: Item): void {
    item.running = { phase: item.phase, since: this.#options.clock.monotonic() };
    item.at = undefined;
    this.#running.add(item);
    if (this.#running.size === 1) this.#beat();
    void this.#options.work(item.key).finally(() => this.#onDone(item));
  }

  #onDone(item: Item): void {
    item.running = undefined;
    this.#running.delete(item);
    this.#beat();
    if (item.at === undefined) this.#items.delete(item.key);
    else this.#place(item, item.at);
    this.#pump();
  }

  #beat(): void {
    const { heartbeat, clock } = this.#options;
    if (heartbeat === undefined) return;
    const [oldest] = this.#running;
    if (oldest?.running === undefined) heartbeat.rest("nothing to do");
    else heartbeat.expect(oldest.key, WORK_WITHIN_MS - (clock.monotonic() - oldest.running.since));
  }

  #settle(): void {
    if (!this.isIdle) return;
    this.#cancelPatience?.();
    this.#cancelPatience = undefined;
    this.#idle?.resolve();
    this.#idle = undefined;
  }
}
