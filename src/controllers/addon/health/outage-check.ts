import type { Clock } from "../../../async/index.ts";
import type { Logger } from "../../../log/index.ts";
import type { Term } from "../../../runtime/index.ts";
import type { SetView } from "./addon-rows.ts";
import { clusterOutage, NO_READY_NODE } from "./rollback-requests.ts";

/** The dependencies of an {@link OutageCheck}. */
export interface OutageCheckPorts extends Pick<SetView, "engine"> {
  readonly clock: Clock;
  readonly log: Logger;
  /** Whether the API server responded to the last request. */
  readonly isAnswering: () => boolean;
  /** Describes the nodes whose network an upgrade has broken. */
  readonly networkOutage: () => string | undefined;
  /** Called when a check finds an outage. */
  readonly onOutage: () => void;
  /**
   * Called if the previous check found an outage, before {@link OutageCheck.of} changes. `until` is the monotonic time of the
   * current check: the outage may have lasted until then.
   */
  readonly onLasted: (until: number) => void;
}

const NO_RESPONSE = "the API server does not respond";

/** Finds outages of the cluster, which must not be blamed on an upgrade. */
export class OutageCheck {
  readonly #ports: OutageCheckPorts;
  #last: { readonly at: number; readonly outage: string | undefined } | undefined;

  constructor(ports: OutageCheckPorts) {
    this.#ports = ports;
  }

  /** Whether the API server does not respond. */
  get isAway(): boolean {
    return !this.#ports.engine.health.isReachable || !this.#ports.isAnswering();
  }

  /**
   * The outage that suspends an upgrade's rollback.
   *
   * @param hasBrokenNetwork whether that upgrade has taken nodes down itself, so that its rollback is the repair
   */
  of(hasBrokenNetwork: boolean): string | undefined {
    if (this.isAway) return NO_RESPONSE;
    const outage = this.#last?.outage;
    if (hasBrokenNetwork) return outage === NO_READY_NODE ? undefined : outage;
    return outage ?? this.#ports.networkOutage();
  }

  /** Whether a check can end the suspension with this reason. Without a request, one failure would last forever. */
  canEnd(suspended: string): boolean {
    return suspended === NO_RESPONSE || suspended === this.#last?.outage;
  }

  /** Forgets the last check. */
  reset(): void {
    this.#last = undefined;
  }

  /** Checks the cluster, unless the last check is more recent than `maxAgeMs`. */
  async check(term: Term, maxAgeMs = 0): Promise<void> {
    const { clock, log, onOutage, onLasted, networkOutage } = this.#ports;
    if (this.#last !== undefined && clock.monotonic() < this.#last.at + maxAgeMs) return;
    const outage = await clusterOutage(term, this.#ports);
    const [at, before] = [clock.monotonic(), this.#last?.outage];
    const isExplained = outage === NO_READY_NODE && networkOutage() !== undefined;
    if (outage !== undefined && before === undefined && !isExplained)
      log.warn("Automatic rollback is suspended: {reason}", { reason: outage });
    if (outage !== undefined) onOutage();
    if (before !== undefined) onLasted(at);
    this.#last = { outage, at };
  }
}
