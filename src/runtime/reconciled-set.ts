import { fired } from "../async/index.ts";
import type { ManagedTerm } from "./term.ts";

/** A set of objects that is reconciled by its own loop, such as an engine. */
export interface ReconciledSet {
  /** Writes until `signal` fires. `check` throws if the term has ended. */
  lead(signal: AbortSignal, check: () => void): void;
  /** Permanently stops new work. Resolves when running work has finished, or after `withinMs`. */
  drain(withinMs: number): Promise<void>;
}

/** An upper bound: the manager's own drain timeout is shorter. */
const DRAIN_WITHIN_MS = 5_000;

/** Reconciles a set during one term. Resolves when the set has stopped writing. */
export async function reconcileForTerm(set: ReconciledSet, term: ManagedTerm): Promise<void> {
  set.lead(term.signal, term.check);
  await fired(term.stopping);
  // After a loss of leadership the writes have already stopped, and the set must stay usable for the next term.
  if (!term.signal.aborted) await set.drain(DRAIN_WITHIN_MS);
}
