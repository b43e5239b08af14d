import { waitFor } from "../async/index.ts";
import { isAborted, type KeelsonError } from "../errors/index.ts";
import { ChangeLog, type Logger } from "../log/index.ts";
import type { Informer } from "./informer.ts";
import type { HealthComponent, Runnable, RunnablePorts } from "./runnable.ts";
import type { ManagedTerm, Term } from "./term.ts";
import { type ReconcileOutcome, TermQueue } from "./term-queue.ts";
import type { Watch } from "./watch.ts";

/** What makes a controller: a table and a function. */
export interface ControllerOptions {
  /** Names it in logs, health and metrics. */
  readonly name: string;
  readonly watches: readonly Watch[];
  /** Other informers that must be synced before the first reconcile. */
  readonly needs?: readonly Informer<unknown>[];
  /** Keys that are looked at although no object stands for them: the one of a controller that has only one, say. */
  readonly keys?: readonly string[];
  /**
   * Makes true what `key` asks for. One key is never worked on twice at a time. What it throws decides the retry: a
   * conflict at once, others with a back-off up to the resync; what no repetition mends waits for a change or the resync.
   */
  readonly reconcile: (key: string, term: Term) => Promise<ReconcileOutcome>;
  /** Told of each failure once, until it reads differently: for an Event, say. The log has it already. */
  readonly onFailure?: (key: string, error: KeelsonError) => void;
  /** Keys at a time; default 1. */
  readonly concurrency?: number;
  /** Milliseconds after which the keys of all objects are looked at again; default 5 minutes. */
  readonly resyncMs?: number;
  /** Last writes of a regular stop, while the Lease is still held; the term's signal says how long. */
  readonly onStop?: (term: Term) => Promise<void>;
}

const RESYNC_MS = 5 * 60_000;
const FIRST_RETRY_MS = 1_000;

/**
 * Reconciles by key. Nothing is remembered of what has happened: a term begins with a look at the keys of all objects as
 * they are, and so does each resync.
 */
export class Controller implements Runnable {
  readonly name: string;
  readonly informers: readonly Informer<unknown>[];
  readonly #options: ControllerOptions;
  /** Keys that were asked for before the start. */
  readonly #early: Map<string, number> = new Map();
  #queue: TermQueue | undefined;
  #ports: RunnablePorts | undefined;
  #isLeading = false;

  constructor(options: ControllerOptions) {
    const { name, watches, needs = [] } = options;
    this.name = name;
    this.#options = options;
    this.informers = [...new Set([...watches.map(({ informer }) => informer), ...needs])];
  }

  /** Asks for a look at `key`, at the earliest after `afterMs`. Outside of a term it waits for the next. */
  enqueue(key: string, afterMs = 0): void {
    if (this.#queue === undefined) this.#early.set(key, afterMs);
    else this.#queue.add(key, afterMs);
  }

  async start(ports: RunnablePorts): Promise<void> {
    const { clock, log, watchdog } = ports;
    const { concurrency, resyncMs = RESYNC_MS, reconcile, watches } = this.#options;
    const changeLog = new ChangeLog(log);
    const queue = new TermQueue({
      clock,
      concurrency,
      heart: watchdog?.heart("reconciles", this.name),
      retry: { baseMs: Math.min(FIRST_RETRY_MS, resyncMs), maxMs: resyncMs },
      work: reconcile,
      onFailure: (key, error) => this.#report(changeLog, key, error),
      onDone: (key) => this.#onDone({ changeLog, log }, key),
    });
    this.#ports = ports;
    this.#queue = queue;
    for (const [key, afterMs] of this.#early) queue.add(key, afterMs);
    this.#early.clear();
    // Whoever does not lead keeps no keys: the term begins with all of them.
    for (const watch of watches) watch.follow((key) => this.#isLeading && queue.add(key));
  }

  async lead(term: ManagedTerm): Promise<void> {
    const { stopping } = term;
    const queue = this.#queue;
    if (queue === undefined) return;
    try {
      await waitFor(Promise.all(this.informers.map((informer) => informer.whenSynced())), stopping);
      this.#isLeading = true;
      queue.begin(term);
      await this.#resyncForever(queue, stopping);
    } catch (error) {
      if (!stopping.aborted) throw error;
    } finally {
      this.#isLeading = false;
      await queue.drain();
    }
  }

  async onStop(term: Term): Promise<void> {
    await this.#options.onStop?.(term);
  }

  /** Whether it can work, and which keys fail. */
  components(): readonly HealthComponent[] {
    const missing = this.informers.filter(({ isSynced }) => !isSynced);
    const why = missing.map(({ kind, error }) => `${kind}: ${error?.message ?? "not listed yet"}`).join("; ");
    return [{ name: this.name, ok: missing.length === 0, message: why === "" ? "synced" : why }];
  }

  async #resyncForever(queue: TermQueue, stopping: AbortSignal): Promise<void> {
    const { resyncMs = RESYNC_MS, keys = [], watches } = this.#options;
    for (;;) {
      for (const key of keys) queue.add(key);
      for (const watch of watches) for (const key of watch.keys()) queue.add(key);
      await this.#ports?.clock.sleep(resyncMs, stopping);
    }
  }

  /** Told once until it reads differently; a fault of the user's stays until somebody mends it. */
  #report(changeLog: ChangeLog, key: string, error: KeelsonError): void {
    if (isAborted(error)) return;
    const level = error.disposition === "transient" ? "warn" : "error";
    const fields = { controller: this.name, key, error: error.message, code: error.code };
    const isNew = changeLog.report({ key, level, message: "{controller}: {key}: {error}", fields });
    if (isNew) this.#options.onFailure?.(key, error);
  }

  #onDone({ changeLog, log }: { readonly changeLog: ChangeLog; readonly log: Logger }, key: string): void {
    if (changeLog.clear(key)) log.info("{controller}: {key}: succeeded on retry", { controller: this.name, key });
  }
}
