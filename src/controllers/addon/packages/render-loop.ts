import type { Clock } from "../../../async/index.ts";
import { Backoff } from "../../../async/index.ts";
import type { ReconcileOutcome, Term } from "../../../controller/index.ts";
import { Burst } from "../../../controller/index.ts";
import type { KeelsonError } from "../../../errors/index.ts";
import type { ChangeLog } from "../../../log/index.ts";
import type { Pipeline } from "../desired/pipeline.ts";
import { withinInterval } from "../retry.ts";

const TOGETHER_MS = 20;
const RETRY = { baseMs: 1_000, maxMs: 60_000 } as const;

/** Has the leader render and store packages whenever one needs it. A failure is retried with back-off, a new input at once. */
export function renderLoop(
  pipeline: Pipeline,
  {
    clock,
    changeLog,
    intervalMs,
  }: { readonly clock: Clock; readonly changeLog: ChangeLog; readonly intervalMs: number | undefined },
): Burst {
  const retry = withinInterval(RETRY, intervalMs);
  let failed: { readonly inputs: string; readonly backoff: Backoff; readonly notBefore: number } | undefined;
  const write = async (term: Term): Promise<ReconcileOutcome> => {
    if (!pipeline.hasWork) return;
    const inputs = pipeline.current?.packages.map(({ input }) => input).join() ?? "";
    if (failed?.inputs !== inputs) failed = undefined;
    if (failed === undefined || failed.notBefore <= clock.monotonic()) {
      const backoff = failed?.backoff ?? new Backoff(retry, clock);
      failed = { inputs, backoff, notBefore: clock.monotonic() + backoff.next() };
      if (await pipeline.sync(term)) failed = undefined;
      changeLog.clear("renders");
    }
    return failed === undefined ? undefined : { requeueAfterMs: Math.max(1, failed.notBefore - clock.monotonic()) };
  };
  const onFailure = ({ message: error }: KeelsonError): void => {
    changeLog.report({
      key: "renders",
      level: "warn",
      message: "cannot delete old renders: {error}",
      fields: { error },
    });
  };
  return new Burst({ clock, togetherMs: TOGETHER_MS, retry, write, onFailure });
}
