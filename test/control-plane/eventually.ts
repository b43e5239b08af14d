import { FixtureError } from "./errors.ts";

export interface EventuallyOptions {
  /** Deadline; 20,000 ms by default. */
  readonly timeoutMs?: number;
  /**
   * The pause between two attempts. Defaults to the duration of the last attempt, clamped to 25–250 ms. That way an
   * expensive probe, such as one that starts a program, leaves CPU time for etcd and the API server.
   */
  readonly intervalMs?: number;
}

/** The result of `eventually`: the value of the successful attempt. */
export type Held<T> = Exclude<T, false | null | undefined>;

/** Pauses for `ms`; only for polling loops, which have a deadline. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
}

/**
 * Calls `probe` until it succeeds, and returns its result. An attempt fails if `probe` throws or returns false, null or
 * undefined. Undefined is a failure so that a lookup that finds nothing never succeeds. A probe with only assertions must
 * therefore end in `return true`.
 *
 * @throws FixtureError on timeout. Its message and cause include `claim` and the last result or error.
 */
export async function eventually<T>(
  claim: string,
  probe: () => Promise<T> | T,
  options: EventuallyOptions = {},
): Promise<Held<T>> {
  const { timeoutMs = 20_000, intervalMs } = options;
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const started = performance.now();
    const attempt = await tryOnce(probe);
    if (attempt.kind === "held") return attempt.value;
    if (performance.now() >= deadline) {
      throw new FixtureError(`not within ${timeoutMs} ms: ${claim}: ${attempt.why}`, { cause: attempt.cause });
    }
    await pause(intervalMs ?? Math.min(Math.max(performance.now() - started, 25), 250));
  }
}

type Attempt<T> =
  | { readonly kind: "held"; readonly value: Held<T> }
  | { readonly kind: "not-yet"; readonly why: string; readonly cause: unknown };

async function tryOnce<T>(probe: () => Promise<T> | T): Promise<Attempt<T>> {
  try {
    const value = await probe();
    if (value === false || value === null || value === undefined) {
      return { kind: "not-yet", why: `last result ${String(value)}`, cause: undefined };
    }
    return { kind: "held", value: value as Held<T> };
  } catch (error) {
    return { kind: "not-yet", why: error instanceof Error ? error.message : String(error), cause: error };
  }
}
