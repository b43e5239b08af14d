import { Reflector } from "../../kubernetes/client/index.ts";
import { isKubectl } from "../../kubernetes/manifest/index.ts";
import { equalJson, type ObjectRef } from "../../kubernetes/object/index.ts";
import type { Cluster } from "../cluster.ts";
import type { DesiredObject, DesiredSet } from "../desired.ts";
import { LONGEST_WAIT_MS, limitedWait } from "../failures.ts";
import type { LiveRecord } from "../live/record.ts";
import { AUTOSCALER_KINDS, AutoscalerLists, autoscalerOf, declaredAutoscalers, targetId } from "./read-autoscalers.ts";
import {
  type Autoscaler,
  autoscaledCount,
  isByAutoscaler,
  isByController,
  type LastCount,
  type Scale,
  type Scaling,
} from "./replicas.ts";

/** The delay before a failed read is repeated. */
const RETRY_MS = 5_000;

/** A {@link LastCount} in the saved state. */
export interface SavedCount extends LastCount {
  readonly key: string;
}

/** The dependencies of {@link Autoscalers}. */
export interface AutoscalersPorts {
  readonly signal: () => AbortSignal | undefined;
  /** False in a one-shot run. */
  readonly isWatching: () => boolean;
  /** Called when the autoscalers of a workload have been read. */
  readonly onRead: (key: string) => void;
}

interface Followed {
  readonly key: string;
  readonly desired: DesiredObject | undefined;
  readonly live: LiveRecord | undefined;
}

/** A workload that has been scaled. */
interface Workload {
  readonly ref: ObjectRef;
  answer?: Scaling | undefined;
  /** The write of the count for which `answer` is recent enough. */
  answers?: string | undefined;
  seen?: LastCount | undefined;
  /** A client other than kubectl has scaled it, so a missing permission matters. */
  mayBeAutoscaled?: boolean;
  reading?: Promise<void> | undefined;
  isOutdated?: boolean;
}

/**
 * Knows the autoscalers of the workloads that another client has scaled. They are listed before a count is reverted. A watch then
 * reports if one goes away, so neither an idle set nor an autoscaler's work causes a request. A set without such a workload
 * has no watch. An autoscaler that the set declares counts even while it does not exist, because it is about to be created.
 */
export class Autoscalers {
  readonly #cluster: Cluster;
  readonly #ports: AutoscalersPorts;
  readonly #workloads: Map<string, Workload> = new Map();
  readonly #watches: Map<string, AbortController> = new Map();
  readonly #lists: AutoscalerLists;
  #declared: ReadonlyMap<string, readonly Autoscaler[]> = new Map();
  #saved: Map<string, LastCount> = new Map();

  constructor(cluster: Cluster, ports: AutoscalersPorts) {
    this.#cluster = cluster;
    this.#ports = ports;
    this.#lists = new AutoscalerLists(cluster.client);
  }

  /** Takes note of the autoscalers in a new desired set. */
  take(desired: DesiredSet): void {
    const before = this.#declared;
    this.#declared = declaredAutoscalers(desired);
    for (const [key, workload] of this.#workloads) {
      const target = targetId(workload.ref);
      if (!equalJson(before.get(target), this.#declared.get(target))) this.#read(key, workload);
    }
  }

  /** Takes note of an object's state. For a scaled workload, undefined means that its autoscalers are being read. */
  follow({ key, desired, live }: Followed): Scaling | undefined {
    if (desired?.mode !== "Reconcile") this.#forget(key);
    if (desired?.mode !== "Reconcile" || live === undefined) return undefined;
    const { ref, digest } = desired;
    const { scale, uid } = live;
    if (scale === undefined) {
      if (live.comparedWith === digest && live.applied === digest) this.#onDeclaredCount(key);
      return undefined;
    }
    const workload = this.#workloads.get(key) ?? { ref };
    this.#workloads.set(key, workload);
    workload.mayBeAutoscaled ||= !scale.owners.some(({ manager }) => isKubectl(manager));
    const own = (last: LastCount | undefined): LastCount | undefined => (last?.uid === uid ? last : undefined);
    const { answer } = workload;
    const autoscalers = [...(answer?.autoscalers ?? []), ...(this.#declared.get(targetId(ref)) ?? [])];
    const scaling = answer && { ...answer, autoscalers, seen: own(workload.seen), saved: own(this.#saved.get(key)) };
    const isKept = scaling !== undefined && autoscaledCount(scale, scaling) === scale.count;
    if (!scale.isUpgrade && (isKept || isByAutoscaler(scale, []))) workload.seen = lastCountOf(scale, uid, scaling);
    const write = writeOf(scale);
    const isNew = workload.answers !== write;
    workload.answers = write;
    if (isNew && !isKept) this.#read(key, workload);
    return isKept || workload.reading === undefined ? scaling : undefined;
  }

  #forget(key: string): void {
    if (this.#workloads.delete(key)) this.#updateWatches();
  }

  /** Resolves when no read is running. */
  async whenRead(): Promise<void> {
    for (const workload of this.#workloads.values()) while (workload.reading) await workload.reading;
  }

  /** Why a workload's count may be wrong, by its key. */
  *warnings(): Iterable<readonly [string, string]> {
    for (const [key, workload] of this.#workloads) {
      const denied = deniedFor(workload).map(({ resource }) => resource);
      const failure = workload.answer?.failure;
      if (denied.length > 0)
        yield [
          key,
          `an autoscaler's replicas may be reverted: grant Keelson list and watch on ${denied.join(" and ")}`,
        ];
      if (failure !== undefined) yield [key, `its replicas stay until its autoscalers can be read: ${failure}`];
    }
  }

  /** Loads the counts that another process has stored. */
  remember(counts: readonly SavedCount[] = []): void {
    this.#saved = new Map(counts.map(({ key, ...last }) => [key, last]));
    for (const key of this.#workloads.keys()) this.#ports.onRead(key);
  }

  /** The counts to store. */
  state(isDesired: (key: string) => boolean): readonly SavedCount[] {
    const all = new Map(this.#saved);
    for (const [key, { seen }] of this.#workloads) if (seen !== undefined) all.set(key, seen);
    const keys = [...all].filter(([key]) => isDesired(key)).sort(([a], [b]) => (a < b ? -1 : 1));
    return keys.map(([key, last]) => ({ key, ...last }));
  }

  /** The manifest's count has been applied, so it is the last one. */
  #onDeclaredCount(key: string): void {
    this.#saved.delete(key);
    const workload = this.#workloads.get(key);
    if (workload === undefined) return;
    workload.seen = undefined;
    workload.answers = undefined;
    if (deniedFor(workload).length === 0) this.#forget(key);
  }

  #read(key: string, workload: Workload): void {
    workload.isOutdated = true;
    workload.reading ??= this.#readUntilCurrent(key, workload).catch(() => {
      workload.reading = undefined;
    });
  }

  async #readUntilCurrent(key: string, workload: Workload): Promise<void> {
    const { clock } = this.#cluster;
    while (workload.isOutdated) {
      workload.isOutdated = false;
      workload.answer = await this.#lists.read(workload.ref, this.#ports.signal());
    }
    workload.reading = undefined;
    this.#updateWatches();
    this.#ports.onRead(key);
    const { answer } = workload;
    if (answer?.failure === undefined || !this.#ports.isWatching()) return;
    clock.after(RETRY_MS, () => this.#readAgain((each) => each.answer === answer));
  }

  #readAgain(applies: (workload: Workload) => boolean): void {
    if (this.#ports.signal()?.aborted !== false) return;
    for (const [key, workload] of this.#workloads) if (applies(workload)) this.#read(key, workload);
  }

  #updateWatches(): void {
    const signal = this.#ports.signal();
    if (signal === undefined || !this.#ports.isWatching()) return;
    const relevant = [...this.#workloads.values()].flatMap((each) => [
      ...(each.answer?.autoscalers ?? []),
      ...deniedFor(each),
    ]);
    for (const { group, kind } of AUTOSCALER_KINDS) {
      const running = this.#watches.get(kind);
      if (!relevant.some((each) => each.kind === kind)) {
        running?.abort();
        this.#watches.delete(kind);
      } else if (running === undefined) {
        const stop = new AbortController();
        this.#watches.set(kind, stop);
        this.#watch({ group, kind }, AbortSignal.any([signal, stop.signal])).catch(() => {
          if (this.#watches.get(kind) === stop) this.#watches.delete(kind);
        });
      }
    }
  }

  async #watch({ group, kind }: Pick<ObjectRef, "group" | "kind">, signal: AbortSignal): Promise<void> {
    const { client, clock, identity } = this.#cluster;
    const resource = await client.discovery.preferred({ group, kind }, signal);
    if (resource === undefined) return;
    const ids = new Set<string>();
    const isOutdated = (workload: Workload): boolean =>
      deniedFor(workload).some((each) => each.kind === kind) ||
      workload.answer?.autoscalers.some((each) => each.kind === kind && !ids.has(each.id)) === true;
    await new Reflector({
      client,
      clock,
      resource,
      namespace: identity.namespace,
      unavailableMaxMs: limitedWait(LONGEST_WAIT_MS, this.#cluster),
      project: (object) => autoscalerOf(kind, object),
      onEvent: (event) => {
        if (event.kind === "synced") this.#readAgain(isOutdated);
        if (event.kind === "synced" || event.kind === "unavailable") return;
        const [before, after] = event.kind === "delete" ? [event.record] : [event.before, event.record];
        if (after !== undefined) ids.add(after.id);
        if (before === undefined || before.id === after?.id) return;
        ids.delete(before.id);
        this.#readAgain(({ ref }) => targetId(ref) === before.target);
      },
    }).run(signal);
  }
}

/** A controller's claim outlasts its entry in managedFields, which Keelson takes when it reverts an edit by hand. */
function lastCountOf(scale: Scale, uid: string, scaling: Scaling | undefined): LastCount {
  const { autoscalers = [], seen, saved } = scaling ?? {};
  const wasOfController = (seen ?? saved)?.isOfController === true && !isByAutoscaler(scale, []);
  const isOfController = autoscalers.length === 0 && (isByController(scale) || wasOfController);
  return { uid, count: scale.count, declared: scale.declared, ...(isOfController && { isOfController }) };
}

function deniedFor({ answer, mayBeAutoscaled }: Workload): Scaling["denied"] {
  return (mayBeAutoscaled === true && answer?.denied) || [];
}

function writeOf({ count, owners, isAccepted }: Scale): string {
  return [count, isAccepted, ...owners.map(({ manager }) => manager)].join(" ");
}
