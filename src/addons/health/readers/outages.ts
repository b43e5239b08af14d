import { throwIfAborted, withTimeout } from "../../../base/async/index.ts";
import { isKeelsonError, KeelsonError, messageOf } from "../../../base/errors/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import type { OutageFacts } from "../judge/facts.ts";
import type { NodeReader } from "./nodes.ts";
import type { HealthPorts } from "./ports.ts";

/** The dependencies of {@link Outages}. */
export interface OutagesPorts extends Pick<HealthPorts, "engine" | "clock" | "log" | "connection"> {
  readonly nodes: NodeReader;
  /** Describes the nodes whose network an upgrade has broken. */
  readonly networkOutage: () => string | undefined;
}

/** `at` is a wall-clock time. An outage lasts until a look finds that it is over. */
interface Outage {
  readonly at: number;
  readonly isOver: boolean;
}

/**
 * A check may need a new connection. If the new connection fails, the next attempt finds an open connection that was busy
 * before.
 */
const ATTEMPTS = { count: 3, withinMs: 5_000, pauseMs: 200 } as const;

/** The outage in which the API server responds, but every node is down. */
const NO_READY_NODE = "no node is ready";
const NO_RESPONSE = "the API server does not respond";
/** The key of the cluster's outages. No add-on has this name. */
const CLUSTER = "";

/** Tracks the outages of Keelson, the cluster and each add-on's dependencies, so that none is blamed on a version. */
export class Outages {
  readonly #ports: OutagesPorts;
  readonly #outages: Map<string, Outage> = new Map();
  #blindAt = 0;
  /** The last check. `at` is monotonic. */
  #checked: { readonly at: number; readonly outage: string | undefined } | undefined;

  constructor(ports: OutagesPorts) {
    this.#ports = ports;
  }

  /** Whether the API server does not respond. */
  get isBlind(): boolean {
    const { engine, connection } = this.#ports;
    return !engine.health.isSynced || !engine.health.isReachable || connection?.isAnswering === false;
  }

  /** Whether only another {@link check} can end a suspension. */
  get needsCheck(): boolean {
    return this.isBlind || this.#checked?.outage !== undefined;
  }

  /** @param hasBrokenNetwork whether the add-on's upgrade has taken nodes down itself, so that its rollback is the repair */
  factsOf(addon: string, hasBrokenNetwork: boolean): OutageFacts {
    const { connection, networkOutage } = this.#ports;
    const { isBlind } = this;
    const unansweredAt = connection?.unansweredAt ?? 0;
    const ends = [CLUSTER, addon]
      .flatMap((name) => this.#outages.get(name) ?? [])
      .map(({ at, isOver }) => (isOver ? at : Infinity));
    const found = this.#checked?.outage;
    const ofNodes = hasBrokenNetwork ? (found === NO_READY_NODE ? undefined : found) : (found ?? networkOutage());
    return {
      isBlind,
      blindAt: Math.max(this.#blindAt, unansweredAt),
      endedAt: Math.max(unansweredAt, ...ends),
      suspension: isBlind ? NO_RESPONSE : ofNodes,
    };
  }

  /** Call when a leadership term begins with versions to judge. An outage before it would have gone unnoticed. */
  noteFailover(): void {
    this.#note(CLUSTER, true);
  }

  /** Records whether the cluster is unavailable now. */
  noteCluster(): void {
    if (this.isBlind) this.#blindAt = this.#ports.clock.now();
    this.#note(
      CLUSTER,
      this.isBlind || this.#checked?.outage === NO_READY_NODE || this.#ports.networkOutage() !== undefined,
    );
  }

  /** Records whether the dependencies of an add-on are unavailable now. */
  noteDependencies(addon: string, isOut: boolean): void {
    this.#note(addon, isOut);
  }

  forget(addon: string): void {
    this.#outages.delete(addon);
  }

  /** Forgets the last check. */
  reset(): void {
    this.#checked = undefined;
  }

  /** Checks whether a node is ready, unless the last check is more recent than `maxAgeMs`. */
  async check(term: Term, maxAgeMs = 0): Promise<void> {
    const { clock, log, networkOutage } = this.#ports;
    if (this.#checked !== undefined && clock.monotonic() < this.#checked.at + maxAgeMs) return;
    const outage = await this.#clusterOutage(term);
    const isExplained = outage === NO_READY_NODE && networkOutage() !== undefined;
    if (outage !== undefined && this.#checked?.outage === undefined && !isExplained)
      log.warn("Automatic rollback is suspended: {reason}", { reason: outage });
    this.#checked = { outage, at: clock.monotonic() };
    this.noteCluster();
  }

  #note(name: string, isOut: boolean): void {
    if (isOut || this.#outages.get(name)?.isOver === false)
      this.#outages.set(name, { at: this.#ports.clock.now(), isOver: !isOut });
  }

  /** Undefined if the API server responds and a node is ready. */
  async #clusterOutage({ signal }: Term): Promise<string | undefined> {
    const { clock, connection, nodes } = this.#ports;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return (await nodes.hasReadyNode(withTimeout(signal, ATTEMPTS.withinMs))) ? undefined : NO_READY_NODE;
      } catch (error) {
        throwIfAborted(signal);
        if (isKeelsonError(error, "Forbidden"))
          return "Keelson may not list nodes: apply the output of keelson rbac --rollback-after 5m";
        const isUnanswered = error instanceof KeelsonError && error.httpStatus === undefined;
        if (attempt === ATTEMPTS.count || !isUnanswered || connection?.isAnswering === false)
          return `nodes cannot be listed: ${messageOf(error)}`;
      }
      await clock.sleep(ATTEMPTS.pauseMs, signal);
    }
  }
}
