import { type Clock, Limiter } from "../async/index.ts";

/** A normal render takes up to two seconds of CPU time. A render that runs longer than this may be hanging. */
const SLOW_MS = 3_000;

/**
 * Normally runs one child process at a time. A second process may start if the first is slow, so that a hanging chart does
 * not block other charts.
 */
export class ChildSlots {
  readonly #clock: Clock;
  readonly #all: Limiter = new Limiter(2);
  readonly #justStarted: Limiter = new Limiter(1);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `task` when a slot is free. If `signal` fires during the wait, rejects with `Aborted` and never starts the task. */
  run<T>(task: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const start = async (): Promise<{ readonly result: Promise<T> }> => {
      const result = task();
      await this.#untilEndedOrSlow(result);
      return { result };
    };
    return this.#all.run(async () => (await this.#justStarted.run(start, signal)).result, signal);
  }

  #untilEndedOrSlow(result: Promise<unknown>): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#clock.after(SLOW_MS, resolve);
      const end = (): void => {
        cancel();
        resolve();
      };
      result.then(end, end);
    });
  }
}
