import type { Clock } from "../async/index.ts";
import type { ProblemReport } from "../controllers/addon/index.ts";
import { rowsByAddon, unreadyIn } from "../controllers/addon/index.ts";
import type { Engine } from "../converge/index.ts";
import { refKey } from "../object/index.ts";

const CHECK_EVERY_MS = 500;

/**
 * Waits until every add-on is ready, or cannot become ready by itself, or the time is over.
 *
 * @returns one problem for each add-on that is not ready
 */
export async function awaitReadiness(
  engine: Engine,
  { clock, timeoutMs, signal }: { readonly clock: Clock; readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<readonly ProblemReport[]> {
  const deadline = clock.monotonic() + timeoutMs;
  for (;;) {
    const unready = [...rowsByAddon(engine).values()].flatMap((rows) => unreadyIn(rows) ?? []);
    const left = deadline - clock.monotonic();
    if (left <= 0 || !unready.some(({ isTemporary }) => isTemporary))
      return unready.map(({ ref, reason, isTemporary }) => ({
        ...((ref && engine.object(refKey(ref))?.desired?.origin) ?? { file: "", line: 0 }),
        message: isTemporary ? `timed out: ${reason}` : reason,
      }));
    await clock.sleep(Math.min(left, CHECK_EVERY_MS), signal);
    await engine.pass();
    await engine.whenIdle();
  }
}
