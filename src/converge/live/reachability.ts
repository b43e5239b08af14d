import { Backoff, type Clock } from "../../async/index.ts";
import type { KeelsonError } from "../../errors/index.ts";
import { isServing, type KubeClient } from "../../kube/index.ts";

const BACKOFF = { baseMs: 250, maxMs: 5_000 } as const;

/**
 * Whether the API server answers. One failed request opens it for all: instead of every object running into the same
 * timeout and its own back-off, `/readyz` is asked until it answers, and then everything goes on at once.
 */
export class Reachability {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  readonly #onChange: (isReachable: boolean, error: KeelsonError | undefined) => void;
  #signal: AbortSignal | undefined;
  #isReachable = true;

  constructor(
    client: KubeClient,
    clock: Clock,
    onChange: (isReachable: boolean, error: KeelsonError | undefined) => void,
  ) {
    this.#client = client;
    this.#clock = clock;
    this.#onChange = onChange;
  }

  /** Asks until `signal` fires, at the longest. */
  start(signal: AbortSignal): void {
    this.#signal = signal;
  }

  get isReachable(): boolean {
    return this.#isReachable;
  }

  /** A request failed because the server could not be reached: asks until it can be. */
  lost(error: KeelsonError): void {
    if (!this.#isReachable || this.#signal === undefined) return;
    this.#isReachable = false;
    this.#onChange(false, error);
    void this.#ask(this.#signal).catch(() => {});
  }

  async #ask(signal: AbortSignal): Promise<void> {
    const backoff = new Backoff(BACKOFF, this.#clock);
    for (;;) {
      await this.#clock.sleep(backoff.next(), signal);
      if (!(await isServing(this.#client, signal))) continue;
      this.#isReachable = true;
      this.#onChange(true, undefined);
      return;
    }
  }
}
