import type { LibraryEngineListener as EngineListener, PrunePolicy } from "../engine/index.ts";

/** Completes a partial listener with callbacks that do nothing. */
export function engineListener(listener: Partial<EngineListener> = {}): EngineListener {
  const ignore = (): void => {};
  return {
    onChange: ignore,
    onStatus: ignore,
    onAvailability: ignore,
    onReachable: ignore,
    onFight: listener.onConflict ?? ignore,
    onUnserved: ignore,
    onSelfCheckMiss: ignore,
    ...listener,
  };
}

/**
 * A prune policy with defaults. Pruning is off unless `isOff` is false; `kinds` or `allKinds` must then select what may
 * be pruned. By default, prunes of objects that look like kube-addon-manager's are held, there is no limit, and a file
 * must have been gone for 2 s, as in the daemon.
 */
export function prunePolicy(policy: Partial<PrunePolicy> = {}): PrunePolicy {
  return { kinds: [], allKinds: false, isOff: true, legacy: "hold", limit: undefined, settleMs: 2_000, ...policy };
}
