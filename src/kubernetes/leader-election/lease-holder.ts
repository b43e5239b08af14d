import { Backoff, type Clock, linkedController, waitFor } from "../../base/async/index.ts";
import { isAborted, isKeelsonError, KeelsonError, messageOf } from "../../base/errors/index.ts";
import { ChangeLog, type Logger, NOT_LEADER_MESSAGE } from "../../base/log/index.ts";
import type { LeaderElector, LeaderState } from "./leader-elector.ts";
import type { Lease, LeaseStore, StoredLease } from "./lease.ts";
import { StateCell } from "./state-cell.ts";

/** Options of a {@link LeaseHolder}. */
export interface LeaseHolderOptions {
  readonly store: LeaseStore;
  /** Must be unique among all instances, including earlier ones on this host. */
  readonly identity: string;
  /**
   * Whether an instance has certainly exited, so that its Lease can be taken before it expires. By default, no instance is
   * assumed to have exited.
   */
  readonly isGone?: ((identity: string) => boolean) | undefined;
  readonly clock: Clock;
  readonly log: Logger;
  /** The Lease's name in messages: `kube-system/keelson-addon`. */
  readonly name: string;
  readonly times?: LeaseTimes | undefined;
}

/** The Lease expires after `durationMs`, and its holder stops leading after `renewDeadlineMs` without a renewal. */
export interface LeaseTimes {
  readonly durationMs: number;
  readonly renewDeadlineMs: number;
  /** The time between two attempts to acquire or renew the Lease. */
  readonly retryPeriodMs: number;
}

/** client-go's defaults. */
const DEFAULT_TIMES: LeaseTimes = { durationMs: 15_000, renewDeadlineMs: 10_000, retryPeriodMs: 2_000 };
/** One request gets this share of the renew deadline, so that a hanging request leaves time for a retry. */
const REQUEST_SHARE = 0.4;
/**
 * The timeout for releasing the Lease. It is short, because the release is the last step of a shutdown that must finish
 * within five seconds.
 */
const RELEASE_TIMEOUT_MS = 1000;

/** The Lease as last read, and the local monotonic time at which it last changed. */
interface Observation {
  readonly lease: StoredLease;
  readonly since: number;
}

/**
 * An elector that leads while it holds its own Lease, like client-go's leader election.
 *
 * Timestamps in the Lease are never compared with a local clock, so clock skew or a wall clock jump cannot produce two
 * leaders. Instead, each instance counts down on its own monotonic clock. The leader starts counting when it sends a
 * renewal. Other candidates start when they see that renewal, which is always later. So the leader gives up leadership
 * before any other candidate considers the Lease expired.
 */
export class LeaseHolder implements LeaderElector {
  readonly #options: LeaseHolderOptions;
  readonly #times: LeaseTimes;
  readonly #changeLog: ChangeLog;
  readonly #cell: StateCell = new StateCell({ kind: "unknown", reason: "the Lease has not been read yet" });
  #observed: Observation | undefined;
  /** Monotonic time at which our leadership expires; 0 if not leading. */
  #leadUntil = 0;
  #cancelDeadline: () => void = () => {};

  constructor(options: LeaseHolderOptions) {
    this.#options = options;
    this.#times = options.times ?? DEFAULT_TIMES;
    this.#changeLog = new ChangeLog(options.log);
  }

  get state(): LeaderState {
    // Check the deadline on every read of the state. The timer alone is not enough, because it fires late if the process
    // was suspended.
    this.#stepDownIfExpired();
    return this.#cell.state;
  }

  onChange(listener: (state: LeaderState) => void): () => void {
    return this.#cell.onChange(listener);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const { retryPeriodMs } = this.#times;
    // Add jitter, so that the candidates do not all try to acquire the Lease at the moment it expires.
    const retry = new Backoff({ baseMs: retryPeriodMs * 2, maxMs: retryPeriodMs * 2, jitter: 0.5 }, clock);
    while (!signal.aborted) {
      await this.#tryOnce(signal);
      const wait = this.state.kind === "leading" ? retryPeriodMs : retry.next();
      await clock.sleep(wait, signal).catch(() => {});
    }
    await this.#release();
  }

  async #tryOnce(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const sentAt = clock.monotonic();
    try {
      const timing = { signal, ms: REQUEST_SHARE * this.#times.renewDeadlineMs };
      const lease = await this.#withTimeout(timing, (limit) => this.#acquireOrRenew(limit));
      if (lease.holderIdentity === this.#options.identity) this.#lead(lease, sentAt);
      else this.#follow(lease);
      this.#changeLog.clear("lease");
    } catch (error) {
      if (signal.aborted && isAborted(error)) return;
      this.#onFailure(error);
    }
  }

  /**
   * Acquires or renews the Lease. The leader normally needs one request: an update with the resourceVersion from its last
   * write. It reads the Lease only if that update fails because another client has changed or deleted the Lease.
   */
  async #acquireOrRenew(limit: AbortSignal): Promise<StoredLease> {
    const known = this.state.kind === "leading" ? this.#observed?.lease : undefined;
    try {
      if (known !== undefined) return await this.#write(known, limit);
    } catch (error) {
      if (!isKeelsonError(error, "Conflict", "NotFound")) throw error;
    }
    const { store, identity } = this.#options;
    const current = await store.get(limit);
    if (current === undefined) return this.#observe(await store.create(this.#claim(undefined), limit));
    this.#observe(current);
    return current.holderIdentity === identity || this.#isFree(current) ? this.#write(current, limit) : current;
  }

  async #write(current: StoredLease, limit: AbortSignal): Promise<StoredLease> {
    return this.#observe(await this.#options.store.update(this.#claim(current), current.resourceVersion, limit));
  }

  #isFree(lease: StoredLease): boolean {
    if (lease.holderIdentity === "" || this.#options.isGone?.(lease.holderIdentity) === true) return true;
    const since = this.#observed?.since ?? this.#options.clock.monotonic();
    const durationMs = lease.leaseDurationSeconds > 0 ? lease.leaseDurationSeconds * 1000 : this.#times.durationMs;
    return this.#options.clock.monotonic() - since >= durationMs;
  }

  #claim(current: StoredLease | undefined): Lease {
    const now = microTime(this.#options.clock.now());
    const ours = current?.holderIdentity === this.#options.identity;
    return {
      holderIdentity: this.#options.identity,
      leaseDurationSeconds: Math.ceil(this.#times.durationMs / 1000),
      acquireTime: ours ? current.acquireTime : now,
      renewTime: now,
      leaseTransitions: current === undefined ? 0 : current.leaseTransitions + (ours ? 0 : 1),
    };
  }

  #observe(lease: StoredLease): StoredLease {
    const before = this.#observed?.lease;
    if (before?.resourceVersion !== lease.resourceVersion || before.uid !== lease.uid) {
      this.#observed = { lease, since: this.#options.clock.monotonic() };
    }
    return lease;
  }

  #lead(lease: StoredLease, sentAt: number): void {
    const { clock, identity, name } = this.#options;
    if (clock.monotonic() - sentAt >= this.#times.renewDeadlineMs) return;
    this.#leadUntil = sentAt + this.#times.renewDeadlineMs;
    this.#cancelDeadline();
    this.#cancelDeadline = clock.after(this.#leadUntil - clock.monotonic(), () => this.#stepDownIfExpired());
    const term = `${lease.uid}/${lease.leaseTransitions}`;
    this.#cell.set({ kind: "leading", holder: identity, term });
    this.#changeLog.report({
      key: "lead",
      level: "info",
      message: "Elected leader: holds the Lease {lease}",
      fields: { lease: name },
    });
  }

  #follow(lease: StoredLease): void {
    const { holderIdentity: holder } = lease;
    this.#stepDown({ kind: "following", holder, reason: `${holder} holds the Lease ${this.#options.name}` });
    this.#changeLog.report({ key: "lead", level: "info", message: NOT_LEADER_MESSAGE, fields: { holder } });
  }

  #onFailure(error: unknown): void {
    // Ignore these errors: another instance changed the Lease first. The next attempt reads the new holder.
    if (isKeelsonError(error, "Conflict", "AlreadyExists", "NotFound")) return;
    const lease = this.#options.name;
    const why = messageOf(error);
    const reason = `the Lease ${lease} cannot be read or renewed: ${why}`;
    const message = "the Lease {lease} cannot be read or renewed: {error}";
    this.#changeLog.report({ key: "lease", level: "warn", message, fields: { lease, error: why } });
    // The leader keeps leading until its renew deadline, so one failed attempt does not end its leadership.
    if (this.state.kind !== "leading") this.#stepDown({ kind: "unknown", reason });
  }

  #stepDownIfExpired(): void {
    if (this.#leadUntil === 0 || this.#options.clock.monotonic() < this.#leadUntil) return;
    const reason = `the Lease ${this.#options.name} was not renewed within ${this.#times.renewDeadlineMs / 1000} s`;
    this.#stepDown({ kind: "unknown", reason });
    this.#changeLog.report({
      key: "lead",
      level: "warn",
      message: "No longer the leader: {reason}",
      fields: { reason },
    });
  }

  #stepDown(state: LeaderState): void {
    this.#leadUntil = 0;
    this.#cancelDeadline();
    this.#cell.set(state);
  }

  /**
   * Releases the Lease so that the next leader need not wait for it to expire. If the release fails, the next leader simply
   * waits.
   */
  async #release(): Promise<void> {
    const held = this.state.kind === "leading" ? this.#observed?.lease : undefined;
    this.#stepDown({ kind: "unknown", reason: "stopped" });
    if (held === undefined) return;
    try {
      await this.#withTimeout({ ms: RELEASE_TIMEOUT_MS }, (limit) => this.#writeFree(held, limit));
    } catch (error) {
      const fields = { lease: this.#options.name, error: messageOf(error) };
      this.#options.log.warn("The Lease {lease} could not be released: {error}", fields);
    }
  }

  async #writeFree(held: StoredLease, limit: AbortSignal): Promise<void> {
    const { store, identity, clock } = this.#options;
    const free: Lease = { ...held, holderIdentity: "", leaseDurationSeconds: 1, renewTime: microTime(clock.now()) };
    try {
      await store.update(free, held.resourceVersion, limit);
    } catch (error) {
      // On a conflict, reread the Lease and retry if we still hold it. The conflict may come from our own last renewal,
      // which can reach the server even though the shutdown aborted the request.
      if (!isKeelsonError(error, "Conflict")) throw error;
      const current = await store.get(limit);
      if (current?.holderIdentity === identity) await store.update(free, current.resourceVersion, limit);
    }
  }

  async #withTimeout<T>(
    { signal, ms }: { readonly signal?: AbortSignal; readonly ms: number },
    work: (limit: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const { controller, unlink } = linkedController(signal);
    const cancel = this.#options.clock.after(ms, () =>
      controller.abort(new KeelsonError("Timeout", `no response within ${ms} ms`)),
    );
    try {
      return await waitFor(work(controller.signal), controller.signal);
    } finally {
      cancel();
      unlink();
    }
  }
}

/** Formats a time like `metav1.MicroTime`. */
function microTime(ms: number): string {
  return new Date(ms).toISOString().replace("Z", "000Z");
}
