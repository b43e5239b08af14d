// Fails a version whose successor stays rejected although its predecessor is gone.
import { formatDuration } from "../../../base/async/index.ts";
import { describeRef } from "../../../kubernetes/object/index.ts";
import type { Ruling } from "../../decide/index.ts";
import type { Facts } from "./facts.ts";
import type { Action, SuccessorWait } from "./record.ts";

interface SuccessorStep {
  readonly wait: SuccessorWait | undefined;
  readonly actions: readonly Action[];
  readonly rollback?: Ruling["rollback"];
  readonly dueInMs: number;
}

const REJECTED_FOR_MS = 60_000;
/** When a successor is tried again after the deletion. A webhook reads from a cache, which may still have the predecessor. */
const RETRIES_MS: readonly number[] = [0, 2_000, 5_000, 15_000, 30_000, REJECTED_FOR_MS];
/** How long a command waits for the answer to the last retry. */
const ANSWER_MS = 15_000;

export function awaitSuccessor(before: SuccessorWait | undefined, { successor, now, monotonic }: Facts): SuccessorStep {
  if (successor === undefined) return { wait: undefined, actions: [], dueInMs: Infinity };
  const wait = before ?? { since: monotonic, retries: 0, retriedAt: 0 };
  const retries = RETRIES_MS.filter((ms) => wait.since + ms <= monotonic).length;
  if (retries > wait.retries)
    return { wait: { ...wait, retries, retriedAt: now }, actions: [{ kind: "retry-successors" }], dueInMs: 0 };
  const step = { wait, actions: [], dueInMs: isAwaited(wait, monotonic) ? 0 : Infinity };
  const { rejection, mayRollBack } = successor;
  // Only a rejection of the last retry, or of a later attempt, counts.
  if (retries < RETRIES_MS.length || rejection === undefined || rejection.at < wait.retriedAt || !mayRollBack)
    return step;
  const reason = `${describeRef(rejection.ref)} was still rejected ${formatDuration(REJECTED_FOR_MS)} after the deletion of its predecessor: ${rejection.message}`;
  return { ...step, rollback: { failure: { reason, at: now }, to: "displaced" } };
}

/** Whether a retry or its answer is still to come. */
export function isAwaited({ since, retries }: SuccessorWait, monotonic: number): boolean {
  return retries < RETRIES_MS.length || monotonic < since + REJECTED_FOR_MS + ANSWER_MS;
}
