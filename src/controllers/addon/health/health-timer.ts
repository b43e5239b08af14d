import type { DesiredRow } from "./addon-rows.ts";

/**
 * To count as healthy, an add-on must stay ready for this fraction of its rollback time limit, or for `STABLE_MS` if that
 * is shorter. Being ready briefly proves little: a container without a readiness probe is ready until it crashes.
 */
const STABLE_SHARE = 0.2;
const STABLE_MS = 10_000;

/** How long a version must stay ready to count as healthy, for this rollback time limit. */
export function stableMsOf(limitMs: number): number {
  return Math.min(STABLE_MS, limitMs * STABLE_SHARE);
}

/** Measures for how long one version of an add-on has been healthy, or has made no progress. Times are monotonic milliseconds. */
export class HealthTimer {
  /** The revision in which the version became active. */
  readonly revision: number;
  /**
   * Describes the crash loop that made this version unhealthy. If set, the version stays unhealthy and the timer counts as
   * expired.
   */
  readonly crash: string | undefined;
  /**
   * The furthest rollout progress that each object has reached. The timer restarts only if an object gets further than this,
   * so a Pod that crashes and becomes ready again does not restart it.
   */
  readonly #furthest: Map<string, number> = new Map();
  #progressAt: number;
  #restartedAt: number;
  #appliedAt: number;
  #networkDownSince: number | undefined;
  #healthySince: number | undefined;

  constructor(revision: number, now: number, crash?: string) {
    this.revision = revision;
    this.crash = crash;
    this.#appliedAt = now;
    this.#progressAt = now;
    this.#restartedAt = now;
  }

  /** Records the current state of the add-on's objects. */
  observe(rows: readonly DesiredRow[], isHealthy: boolean, now: number): void {
    this.#healthySince = isHealthy && this.crash === undefined ? (this.#healthySince ?? now) : undefined;
    if (rows.some(({ desired, live, decision }) => live?.applied !== desired.digest && decision.kind !== "converged"))
      this.#appliedAt = now;
    for (const { key, desired, live } of rows) {
      if (live?.applied !== desired.digest) continue;
      const reached =
        live.readiness === "Current" ? Number.POSITIVE_INFINITY : (live.progress ?? Number.MIN_SAFE_INTEGER);
      if (reached <= (this.#furthest.get(key) ?? Number.NEGATIVE_INFINITY)) continue;
      this.#furthest.set(key, reached);
      this.#progressAt = now;
    }
  }

  /**
   * Records since when this version has kept a node's network down. That time runs even while the rollout makes progress,
   * because each further Pod takes another node down.
   *
   * @param isOnlyFault whether the add-on's objects are ready. Then no other time runs.
   */
  observeNetwork(downSince: number | undefined, isOnlyFault: boolean): void {
    this.#networkDownSince = downSince;
    if (downSince !== undefined && isOnlyFault) this.#progressAt = Math.max(this.#progressAt, downSince);
  }

  /** Restarts the timer. Call it if an external cause, such as an outage, has kept the add-on from becoming healthy. */
  restart(now: number): void {
    this.#restartedAt = now;
    this.#progressAt = now;
  }

  /** The time at which the last of this version's objects was applied. */
  get appliedAt(): number {
    return this.#appliedAt;
  }

  get isHealthy(): boolean {
    return this.#healthySince !== undefined;
  }

  isStable(limitMs: number, now: number): boolean {
    return this.#healthySince !== undefined && now - this.#healthySince >= stableMsOf(limitMs);
  }

  isExpired(limitMs: number, now: number): boolean {
    const since = Math.min(this.#progressAt, Math.max(this.#networkDownSince ?? now, this.#restartedAt));
    return this.#healthySince === undefined && (this.crash !== undefined || now - since >= limitMs);
  }
}
