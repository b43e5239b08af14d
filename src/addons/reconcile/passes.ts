import type { Clock, Watchdog } from "../../async/index.ts";
import type { Engine } from "../../engine/index.ts";
import { isAborted, messageOf } from "../../errors/index.ts";
import type { Logger } from "../../log/index.ts";

/** The watchdog's limit for one pass. Far longer than a pass in which every lookup is retried until it times out. */
const PASS_WITHIN_MS = 15 * 60_000;

/** The dependencies and settings of periodic passes. */
export interface PassesOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly watchdog?: Watchdog | undefined;
  /** Milliseconds from the start of one pass to the start of the next. */
  readonly intervalMs: number;
}

/** Runs a full engine pass at each interval. Rejects with `Aborted` when `signal` aborts. */
export async function passForever(
  engine: Pick<Engine, "pass">,
  { clock, log, watchdog, intervalMs }: PassesOptions,
  signal: AbortSignal,
): Promise<never> {
  const heartbeat = watchdog?.heart("passes");
  try {
    for (;;) {
      const started = clock.monotonic();
      heartbeat?.expect("a pass", PASS_WITHIN_MS);
      await engine.pass().catch((error: unknown) => {
        if (isAborted(error)) throw error;
        log.error("a pass failed: {error}", { error: messageOf(error) });
      });
      // Subtract the pass's duration from the wait, as kube-addon-manager does.
      const waitMs = Math.max(0, intervalMs - (clock.monotonic() - started));
      heartbeat?.expect("waiting for the next pass", waitMs + PASS_WITHIN_MS);
      await clock.sleep(waitMs, signal);
    }
  } finally {
    heartbeat?.stop();
  }
}
