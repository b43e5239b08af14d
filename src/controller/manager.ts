import { type Clock, fired, linkedController, systemClock, type Watchdog } from "../async/index.ts";
import { isAborted, KeelsonError, messageOf } from "../errors/index.ts";
import { type KubeClient, requireServing } from "../kube/index.ts";
import { alwaysLeader, type LeaderElector, type LeadingTerm, runWhileLeading } from "../leader-election/index.ts";
import { type Logger, silentLogger } from "../log/index.ts";
import type { HealthComponent, Runnable, RunnablePorts } from "./runnable.ts";
import { termOf } from "./term.ts";
import { untilAnswered } from "./until-answered.ts";

/** What a manager is handed. */
export interface ManagerPorts {
  readonly client: KubeClient;
  /** Default: the system's. */
  readonly clock?: Clock;
  /** Default: nothing is said. */
  readonly log?: Logger;
  /** Default: this instance always leads. */
  readonly elector?: LeaderElector;
  /** Told that the loops go round; default: nobody is. */
  readonly watchdog?: Watchdog | undefined;
}

/** How a manager works. */
export interface ManagerOptions {
  /** Names it in logs: `sriov`. */
  readonly name: string;
  /** Begins the names of its parts of health; default: the name and a hyphen. */
  readonly healthPrefix?: string;
  /** What the start waits for; default: the API server says that it is ready. */
  readonly waitFor?: WaitFor;
  /** Milliseconds that a regular stop leaves to what is under way; default 3,000. */
  readonly drainWithinMs?: number;
  /** Then, to last writes; default 800. The release of the Lease comes after both. */
  readonly lastWritesWithinMs?: number;
}

/** A question that is asked until the cluster answers it. */
export interface WaitFor {
  readonly ask: (signal: AbortSignal) => Promise<unknown>;
  /** Told each time that it is not answered. */
  readonly failing: string;
}

const DRAIN_WITHIN_MS = 3_000;
const LAST_WRITES_WITHIN_MS = 800;

/**
 * Runs controllers under one lead: waits for the API server, starts informers, takes part in the election, and works
 * during terms. A stop goes in order, each part with a time of its own: what is under way, last writes, the Lease.
 */
export class Manager {
  readonly #ports: RunnablePorts & { readonly elector: LeaderElector };
  readonly #options: ManagerOptions;
  readonly #runnables: Runnable[] = [];
  #isStarted = false;

  constructor(ports: ManagerPorts, options: ManagerOptions) {
    const { clock = systemClock, log = silentLogger, elector = alwaysLeader(options.name) } = ports;
    this.#ports = { ...ports, clock, log, elector };
    this.#options = options;
  }

  /** Takes a controller on; before {@link run}. */
  add(runnable: Runnable): this {
    this.#runnables.push(runnable);
    return this;
  }

  /** Runs until `signal` fires; resolves when everything has ended. Rejects with what a controller cannot go on with. */
  async run(signal: AbortSignal): Promise<void> {
    const { controller, unlink } = linkedController(signal);
    try {
      await this.#waitForCluster(controller.signal);
      for (const { informers } of this.#runnables)
        for (const informer of informers) informer.start(this.#ports, controller.signal);
      await Promise.all(this.#runnables.map((runnable) => runnable.start(this.#ports, controller.signal)));
      this.#isStarted = true;
      const following = Promise.all(this.#runnables.map((runnable) => runnable.follow?.(controller.signal)));
      following.catch(() => controller.abort());
      const { elector } = this.#ports;
      await runWhileLeading({ elector, signal: controller.signal, work: (term) => this.#lead(term) });
      await following;
    } catch (error) {
      if (!signal.aborted || !isAborted(error)) throw error;
    } finally {
      unlink();
      controller.abort();
    }
  }

  /** The parts of health, for `/readyz`. A follower is healthy; one that does not know who leads is not. */
  components(): readonly HealthComponent[] {
    const { name, healthPrefix = `${name}-` } = this.#options;
    const { state } = this.#ports.elector;
    const how = state.kind === "following" ? `following: ${state.reason}` : undefined;
    const leader = state.kind === "unknown" ? state.reason : (how ?? "leading");
    return [
      ...(this.#isStarted ? [] : [{ name: `${healthPrefix}start`, ok: false, message: "waiting for the API server" }]),
      ...this.#runnables.flatMap((runnable) => runnable.components?.() ?? []),
      { name: `${healthPrefix}leader`, ok: state.kind !== "unknown", message: leader },
    ];
  }

  async #waitForCluster(signal: AbortSignal): Promise<void> {
    const { client, clock, log } = this.#ports;
    const { waitFor = { ask: (when) => requireServing(client, when), failing: "The API server is not ready" } } =
      this.#options;
    await untilAnswered(() => waitFor.ask(signal), { clock, log, signal, failing: waitFor.failing });
  }

  /** One term: work until it is over or a stop is asked for; then what is under way, and last writes. */
  async #lead(leading: LeadingTerm): Promise<void> {
    const { client, clock, log } = this.#ports;
    const { drainWithinMs = DRAIN_WITHIN_MS, name } = this.#options;
    const { controller: over, unlink } = linkedController(leading.lost);
    const { controller: stopping, unlink: unlinkStop } = linkedController(leading.signal);
    const { check } = leading;
    const term = { ...termOf(client, over.signal, check), stopping: stopping.signal, check };
    log.info("Leading: {name}", { name });
    let failure: unknown;
    const works = this.#runnables.map((runnable) =>
      runnable.lead(term).catch((error: unknown) => {
        if (stopping.signal.aborted) return;
        failure = error;
        stopping.abort();
      }),
    );
    await fired(stopping.signal);
    const ended = Promise.all(works);
    if (!leading.lost.aborted) await atMost({ clock, ms: drainWithinMs }, ended);
    // What hangs must not keep the last writes from being sent.
    over.abort(new KeelsonError("Aborted", "stopped"));
    if (leading.lost.aborted) await ended;
    else await this.#writeLast(leading);
    unlink();
    unlinkStop();
    if (failure !== undefined) throw failure;
  }

  async #writeLast(leading: LeadingTerm): Promise<void> {
    const { client, clock, log } = this.#ports;
    const { lastWritesWithinMs = LAST_WRITES_WITHIN_MS } = this.#options;
    const { controller: over, unlink } = linkedController(leading.lost);
    const term = termOf(client, over.signal, leading.check);
    const writes = this.#runnables.map(async (runnable) => {
      await runnable.onStop?.(term).catch((error: unknown) => {
        const fields = { controller: runnable.name, error: messageOf(error) };
        log.warn("{controller}: the final writes before shutdown failed: {error}", fields);
      });
    });
    await atMost({ clock, ms: lastWritesWithinMs }, Promise.all(writes));
    over.abort(new KeelsonError("Aborted", `no response within ${lastWritesWithinMs} ms`));
    unlink();
  }
}

/** Resolves when `work` has ended, or after `ms`. */
function atMost({ clock, ms }: { readonly clock: Clock; readonly ms: number }, work: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const cancel = clock.after(ms, resolve);
    void work.finally(() => {
      cancel();
      resolve();
    });
  });
}
