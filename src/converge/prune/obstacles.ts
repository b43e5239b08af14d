import type { Clock } from "../../async/index.ts";
import type { Obstacle } from "../step.ts";
import type { Verdict } from "./verdict.ts";

/** An obstacle is checked again after this many milliseconds; a temporary one sooner. */
const OBSTACLE_MS = 10 * 60_000;
const PASSING_MS = 10_000;

/** What was found in the cluster to block a deletion, by the uid of the object, until it expires or a user confirms it. */
export class Obstacles {
  readonly #clock: Clock;
  readonly #found: Map<string, Obstacle & { readonly untilMs: number }> = new Map();
  readonly #confirmedReasons: Map<string, string> = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Stores the result of a check. Returns whether the verdicts may have changed. */
  set(uid: string, obstacle: Obstacle | undefined): boolean {
    if (obstacle === undefined) return this.#found.delete(uid);
    const untilMs = this.#clock.monotonic() + (obstacle.isPassing === true ? PASSING_MS : OBSTACLE_MS);
    this.#found.set(uid, { ...obstacle, untilMs });
    return true;
  }

  /** Confirms the current obstacle only: objects that are added to a Namespace later block its deletion again. */
  confirm(uid: string): void {
    const obstacle = this.#found.get(uid);
    if (obstacle !== undefined) this.#confirmedReasons.set(uid, obstacle.reason);
  }

  /** The obstacles that are neither confirmed nor expired. */
  verdicts(): ReadonlyMap<string, Verdict> {
    const now = this.#clock.monotonic();
    const verdicts = new Map<string, Verdict>();
    for (const [uid, { reason, isPassing, isConfirmable, untilMs }] of this.#found) {
      if (untilMs <= now) this.#found.delete(uid);
      else if (this.#confirmedReasons.get(uid) === reason) continue;
      else if (!isConfirmable) verdicts.set(uid, { kind: "wait", untilMs, reason });
      else verdicts.set(uid, { kind: "keep", reason, isConfirmable, ...(isPassing ? { untilMs } : {}) });
    }
    return verdicts;
  }
}
