import { withTimeout } from "../../async/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import { type LeaderElector, waitUntilDecided } from "../../leader-election/index.ts";

const ELECTION_WITHIN_MS = 15_000;

/** Rejects with `NotLeader` unless this host wins the election. */
export async function requireElection(elector: LeaderElector, signal: AbortSignal): Promise<void> {
  const taking = new AbortController();
  const running = elector.run(AbortSignal.any([signal, taking.signal]));
  running.catch(() => {});
  try {
    const state = await waitUntilDecided(elector, withTimeout(signal, ELECTION_WITHIN_MS));
    if (state.kind === "leading") return;
    const holder = state.kind === "following" ? (state.holder ?? "nobody") : "unknown";
    const message = `not the leader (holder: ${holder}; ${state.reason}): nothing was written; use --force-leader to override`;
    throw new KeelsonError("NotLeader", message);
  } finally {
    taking.abort();
    await running.catch(() => {});
  }
}
