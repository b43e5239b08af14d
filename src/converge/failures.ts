import { Backoff, type Clock } from "../async/index.ts";
import { type KeelsonError, requeueAfter } from "../errors/index.ts";
import type { Digest } from "../object/index.ts";
import type { LiveRecord } from "./live/record.ts";

/** The addon manager's interval: whatever the reason was, nobody waits longer for it to be gone. */
export const LONGEST_WAIT_MS = 60_000;
/** Back-off of one object's tries. */
const BACKOFF = { baseMs: 1_000, maxMs: LONGEST_WAIT_MS } as const;

/** Tries after a mere conflict that need not back off. */
const QUICK_TRIES = 3;
/** First delays after a conflict (the object moved, and is looked at again) or a broken connection. */
const CONFLICT_MS = 20;
/** The same for a missing namespace; once that is made, its objects are tried at once. */
const NAMESPACE_MS = 1_000;
/** Timers may fire a little early. */
const TIMER_SLACK_MS = 2;

/** An interval of zero must not turn retries into a busy loop. */
const SHORTEST_LIMIT_MS = 100;

/** A wait before a retry, cut to the configured limit. */
export function limitedWait(ms: number, { maxRetryMs = ms }: { readonly maxRetryMs?: number | undefined }): number {
  return Math.min(ms, Math.max(maxRetryMs, SHORTEST_LIMIT_MS));
}

/** What a failure stands for. */
export interface FailurePoint {
  readonly clock: Clock;
  readonly maxRetryMs?: number | undefined;
  readonly digest: Digest | undefined;
  readonly live: LiveRecord | undefined;
  /** The server's wish in milliseconds; Infinity: do not try again by itself. */
  readonly atLeastMs: number;
  /** The first tries come after this many milliseconds, times their number, without back-off. */
  readonly quickMs?: number | undefined;
}

/** An object whose last step failed. */
export interface Failure {
  readonly error: KeelsonError;
  /** Tries in a row that failed. */
  readonly count: number;
  /** Wall clock of the first failure in a row, milliseconds. */
  readonly since: number;
  /** Monotonic milliseconds from which it may be tried again; Infinity: only when something changes. */
  readonly notBefore: number;
}

/** A failure with what it stands for: one desired digest and one live state, see {@link mustWait}. */
export interface NotedFailure extends Failure {
  /** One of the first tries after what is no news: see {@link quickDelayOf}. */
  readonly isQuick: boolean;
  readonly digest: Digest | undefined;
  /** The live state in words. */
  readonly state: string;
  readonly backoff: Backoff;
}

/**
 * The delay of the first tries after what is no news: a conflict, a broken connection, or a `namespace` that is declared too and
 * about to be made. Undefined for any other failure.
 */
export function quickDelayOf(
  error: KeelsonError,
  namespace: { readonly desired: unknown; readonly failure: unknown } | undefined,
): number | undefined {
  const { kind } = requeueAfter(error);
  if (kind === "look-again" || kind === "when-reachable") return CONFLICT_MS;
  const isDue = namespace?.desired !== undefined && namespace.failure === undefined;
  return error.code === "NamespaceNotFound" && isDue ? NAMESPACE_MS : undefined;
}

/** A failure after `before`, the one that the object had already. */
export function noteFailure(before: NotedFailure | undefined, error: KeelsonError, at: FailurePoint): NotedFailure {
  const { clock, digest, live, quickMs, atLeastMs } = at;
  const backoff = before?.backoff ?? new Backoff(BACKOFF, clock);
  const count = (before?.count ?? 0) + 1;
  const isQuick = quickMs !== undefined && count <= QUICK_TRIES;
  const delay = isQuick ? quickMs * count : Math.max(backoff.next(), atLeastMs);
  const notBefore = clock.monotonic() + (Number.isFinite(delay) ? limitedWait(delay, at) : delay);
  const since = before?.since ?? clock.now();
  return { error, count, since, notBefore, isQuick, digest, state: stateOf(live), backoff };
}

/**
 * Whether a try has to wait: its time has not come, and nothing that mattered to the failure has changed. A fixed file or a
 * removed obstacle never waits.
 */
export function mustWait(
  failure: NotedFailure,
  now: { readonly digest: Digest | undefined; readonly live: LiveRecord | undefined; readonly monotonic: number },
): boolean {
  if (now.monotonic >= failure.notBefore - TIMER_SLACK_MS) return false;
  return failure.digest === now.digest && failure.state === stateOf(now.live);
}

function stateOf(live: LiveRecord | undefined): string {
  if (live === undefined) return "absent";
  return `${live.uid} ${live.setHash} ${live.valueHash} ${live.terminating !== undefined}`;
}
