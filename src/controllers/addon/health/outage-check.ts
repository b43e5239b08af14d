import type { Clock } from "../../../async/index.ts";
import type { Logger } from "../../../log/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { clusterOutage } from "./rollback-requests.ts";

/** The dependencies of an {@link OutageCheck}. */
export interface OutageCheckPorts {
  readonly clock: Clock;
  readonly log: Logger;
  /** Called when a check finds an outage. */
  readonly onOutage: () => void;
  /**
   * Called if the previous check found an outage. `until` is the monotonic time of the current check: the outage may have
   * lasted until then.
   */
  readonly onLasted: (until: number) => void;
}

/** Finds outages of the cluster, which must not be blamed on an upgrade. */
export class OutageCheck {
  readonly #ports: OutageCheckPorts;
  #last: { readonly at: number; readonly outage: string | undefined } | undefined;

  constructor(ports: OutageCheckPorts) {
    this.#ports = ports;
  }

  /** The outage that the last check found. */
  get current(): string | undefined {
    return this.#last?.outage;
  }

  /** Forgets the last check. */
  reset(): void {
    this.#last = undefined;
  }

  /** Checks the cluster, unless the last check is more recent than `maxAgeMs`. */
  async check(term: Term, maxAgeMs = 0): Promise<void> {
    const { clock, log, onOutage, onLasted } = this.#ports;
    if (this.#last !== undefined && clock.monotonic() < this.#last.at + maxAgeMs) return;
    const outage = await clusterOutage(term);
    const at = clock.monotonic();
    if (outage !== undefined && this.current === undefined)
      log.warn("Automatic rollback is suspended: {reason}", { reason: outage });
    if (outage !== undefined) onOutage();
    if (this.current !== undefined) onLasted(at);
    this.#last = { outage, at };
  }
}
