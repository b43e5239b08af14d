import type { Clock } from "../../../async/index.ts";
import type { Term } from "../../../runtime/index.ts";
import type { Pipeline } from "../candidates/pipeline.ts";
import type { PackageState } from "./package-view.ts";
import type { Packages } from "./packages.ts";

/** How often the leader checks whether a failed step can be retried, and whether APIs were added. Needs no request. */
const CHECK_MS = 2_000;
const STORE_RETRY_MS = 5_000;
/** The check interval when idle. Short enough to warn about an expiring certificate. */
const IDLE_MS = 3_600_000;

/**
 * Returns a function that starts each package's next step, and retries storing the overrides. That function returns the
 * delay in milliseconds after which it must be called again even if nothing changes.
 */
export function packageSteps(
  { pipeline, packages }: { readonly pipeline: Pipeline; readonly packages: Packages },
  clock: Clock,
): (term: Term, followsApis: boolean) => number | undefined {
  let checkAt = 0;
  let retryAt = 0;
  return (term, followsApis) => {
    const isChecked = clock.monotonic() >= checkAt;
    if (isChecked && !packages.isEmpty) {
      checkAt = clock.monotonic() + CHECK_MS;
      // Ignore errors here: the engine already reports an API server that does not respond.
      pipeline.update(term.signal).catch(() => {});
      if (followsApis && packages.states.some(readsCluster)) packages.capabilities.poll(term).catch(() => {});
    }
    packages.advance(term);
    void packages.collect(term);
    if (pipeline.hasStoreError) {
      if (clock.monotonic() >= retryAt) {
        // Block further retries until this attempt has ended, however long it takes.
        retryAt = Number.POSITIVE_INFINITY;
        const later = (): void => {
          retryAt = clock.monotonic() + STORE_RETRY_MS;
        };
        pipeline.retryOverrides(term.signal).then(later, later);
      }
      return CHECK_MS;
    }
    if (packages.isEmpty) return undefined;
    // Check for pending steps last, because a package's files may have stopped changing since `advance` ran.
    // Become idle only after a check, which publishes the errors of such a package.
    if (isChecked && packages.isLoaded && packages.states.every(isIdle) && packages.steps.length === 0) return IDLE_MS;
    return Math.max(1, Math.min(checkAt - clock.monotonic(), packages.settlesInMs ?? CHECK_MS));
  };
}

/** Whether a package is rendered again if the cluster's capabilities change. */
export function readsCluster({ record }: PackageState): boolean {
  return record.active?.capabilities !== undefined;
}

function isIdle(state: PackageState): boolean {
  return (
    !readsCluster(state) &&
    !state.situation.isBeingWritten &&
    state.error === undefined &&
    state.record.run === undefined &&
    state.situation.found !== undefined
  );
}
