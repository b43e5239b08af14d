import { Backoff } from "../../async/index.ts";
import type { KeelsonError } from "../../errors/index.ts";
import { isServing } from "../../kube/index.ts";
import type { Cluster } from "../cluster.ts";
import { limitedWait } from "../failures.ts";

const BACKOFF = { baseMs: 250, maxMs: 5_000 } as const;

/**
 * Whether the API server answers. One failed request opens it for all: instead of every object running into the same
 * timeout and its own back-off, `/readyz` is asked until it answers, and then everything goes on at once.
 */
export class Reachability {
  readonly #cluster: Cluster;
  readonly #onChange: (isReachable: boolean, error: KeelsonError | undefined) => void;
  #signal: AbortSignal | undefined;
  #isReachable = true;

  constructor(cluster: Cluster, onChange: (isReachable: boolean, error: KeelsonError | undefined) => void) {
    this.#cluster = cluster;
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
    const { client, clock } = this.#cluster;
    const backoff = new Backoff(BACKOFF, clock);
    for (;;) {
      await clock.sleep(limitedWait(backoff.next(), this.#cluster), signal);
      if (!(await isServing(client, signal))) continue;
      this.#isReachable = true;
      this.#onChange(true, undefined);
      return;
    }
  }
}
