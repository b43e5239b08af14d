import { metaText } from "../managers/index.ts";
import { ApiError, type ServedCluster } from "../rest/index.ts";
import type { StoreEvent } from "../storage/index.ts";
import { objectsAt } from "../strategy/index.ts";
import { collectGarbage } from "./garbage.ts";
import { holdLease } from "./lease.ts";
import { bootstrap, ensureServiceAccount, finishNamespace } from "./namespaces.ts";
import { isBehind, makeReady, WORKLOAD_TABLES } from "./workloads.ts";

/** Which controllers run. */
export interface ControllersOptions {
  /** Runs the ServiceAccount, namespace and garbage collection controllers; default true. */
  readonly controllers?: boolean;
  /** Workloads become ready this many milliseconds after a change. By default their status is not updated. */
  readonly simulateWorkloadsMs?: number;
  /**
   * If set, the server holds the kube-controller-manager Lease, with this host name as the holder. By default there is no
   * Lease.
   */
  readonly leaseHost?: string;
}

/** Running controllers. */
export interface Controllers {
  stop(): void;
}

/** Creates the standard objects, and starts the requested controllers. */
export function startControllers(cluster: ServedCluster, options: ControllersOptions): Controllers {
  bootstrap(cluster);
  const stops: (() => void)[] = [];
  if (options.controllers !== false) stops.push(new Reconciler(cluster).start());
  if (options.simulateWorkloadsMs !== undefined) stops.push(simulateWorkloads(cluster, options.simulateWorkloadsMs));
  if (options.leaseHost !== undefined) stops.push(holdLease(cluster, options.leaseHost));
  return {
    stop: () => {
      for (const stop of stops) stop();
    },
  };
}

/** Schedules a controller pass after each relevant change. Changes that arrive before the pass runs are coalesced. */
class Reconciler {
  readonly #cluster: ServedCluster;
  #cancel: (() => void) | undefined;
  #garbage = true;

  constructor(cluster: ServedCluster) {
    this.#cluster = cluster;
  }

  start(): () => void {
    const stop = this.#cluster.store.observe((event) => {
      if (isGarbageEvent(event)) this.#garbage = true;
      else if (event.table !== "namespaces") return;
      this.#schedule();
    });
    this.#schedule();
    return () => {
      stop();
      this.#cancel?.();
    };
  }

  #schedule(): void {
    this.#cancel ??= this.#cluster.clock.after(1, () => {
      this.#cancel = undefined;
      tolerateRefusals(() => this.#pass());
    });
  }

  #pass(): void {
    for (const namespace of [...this.#cluster.store.values("namespaces")]) {
      if (metaText(namespace, "deletionTimestamp") === "") ensureServiceAccount(this.#cluster, namespace);
      else if (!finishNamespace(this.#cluster, namespace)) this.#garbage = true;
    }
    if (!this.#garbage) return;
    this.#garbage = false;
    collectGarbage(this.#cluster);
  }
}

/** Whether an event can affect garbage collection: a deletion, a deletionTimestamp, or an object with owners. */
function isGarbageEvent(event: StoreEvent): boolean {
  if (event.kind === "deleted" || metaText(event.object, "deletionTimestamp") !== "") return true;
  const { metadata } = event.object;
  return typeof metadata === "object" && metadata !== null && objectsAt({ ...metadata }, "ownerReferences").length > 0;
}

/** Runs `work` and ignores API errors, such as a conflict with another writer. The next change triggers another pass. */
function tolerateRefusals(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
  }
}

function simulateWorkloads(cluster: ServedCluster, delayMs: number): () => void {
  const pending = new Set<() => void>();
  const watch = (event: StoreEvent): void => {
    if (event.kind === "deleted" || !isBehind(event.object)) return;
    const api = cluster.apis.perTable().find((one) => one.table === event.table);
    if (api === undefined) return;
    const cancel = cluster.clock.after(delayMs, () => {
      pending.delete(cancel);
      const key = `${metaText(event.object, "namespace")}/${metaText(event.object, "name")}`;
      const current = cluster.store.get(event.table, key);
      if (current !== undefined && isBehind(current)) tolerateRefusals(() => makeReady(cluster, api, current));
    });
    pending.add(cancel);
  };
  const stops = WORKLOAD_TABLES.map((table) => cluster.store.subscribe(table, watch));
  return () => {
    for (const stop of [...stops, ...pending]) stop();
  };
}
