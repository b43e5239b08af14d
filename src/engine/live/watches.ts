import type { KeelsonError } from "../../errors/index.ts";
import { type ApiResource, isOlder, Reflector, type ReflectorEvent } from "../../kube/index.ts";
import {
  type Digest,
  groupKindKey,
  type KubeObject,
  parseRefKey,
  type ResourceVersion,
  refKey,
  trackingReliable,
} from "../../object/index.ts";
import type { Cluster } from "../cluster.ts";
import type { DesiredObject } from "../desired.ts";
import type { EngineListener } from "../engine-types.ts";
import { LONGEST_WAIT_MS, limitedWait } from "../failures.ts";
import type { ObjectRow, Objects } from "../objects.ts";
import { observe } from "./observe.ts";
import { type Baseline, baselineOf, equalsBaseline, type LiveRecord } from "./record.ts";
import type { ScopedKind } from "./scope.ts";

/** Callbacks of the watches. Called synchronously. */
export interface WatchesListener extends Pick<EngineListener, "onAvailability"> {
  /** Every watched kind has been listed, or cannot be. */
  onSynced(): void;
}

/** One running watch. */
interface Watch {
  readonly id: string;
  readonly scoped: ScopedKind;
  readonly stop: AbortController;
  /** For a watch by name: the object's key. */
  readonly key: string | undefined;
  /** Reloads the kind's served versions, and retries immediately if it could not be watched. */
  readonly refresh: () => Promise<void>;
  state: "listing" | "synced" | "unavailable";
}

/**
 * Fills the live side of the object table, from one watch per kind and selector and from our own requests' responses.
 * It stores no objects itself.
 */
export class Watches {
  readonly #cluster: Cluster;
  readonly #objects: Objects;
  readonly #listener: WatchesListener;
  readonly #watches: Map<string, Watch> = new Map();
  readonly #unavailable: Map<string, KeelsonError> = new Map();
  /** Fires when the watches end; undefined if nothing is watched. */
  #signal: AbortSignal | undefined;
  /** Tombstones: the resourceVersion of each watched deletion. The response to an earlier request may arrive later. */
  readonly #gone: Map<string, ResourceVersion> = new Map();
  /** The last list of each kind, and its monotonic end time. A response may arrive after that too. */
  readonly #lists: Map<string, { readonly resourceVersion: ResourceVersion; readonly endedAt: number }> = new Map();
  #wasSynced = false;

  constructor(cluster: Cluster, objects: Objects, listener: WatchesListener) {
    this.#cluster = cluster;
    this.#objects = objects;
    this.#listener = listener;
  }

  /** Why kinds cannot be listed or watched, by group-kind. */
  get unavailable(): ReadonlyMap<string, KeelsonError> {
    return this.#unavailable;
  }

  /** Every watched kind has been listed or is known to be unavailable. */
  get isSynced(): boolean {
    for (const { state } of this.#watches.values()) if (state === "listing") return false;
    return true;
  }

  /** Whether a watch of this kind is still listing, so that a missing record does not mean a missing object. */
  isListing(resource: ApiResource): boolean {
    if (this.isSynced) return false;
    return this.#cluster.identity.selectors.some(
      (selector) => this.#watches.get(watchId({ resource, metadataOnly: false }, selector))?.state === "listing",
    );
  }

  /** Starts watches for new `kinds` and stops those that are no longer needed. The others keep running. */
  watch(kinds: readonly ScopedKind[], signal: AbortSignal): void {
    this.#signal = signal;
    const wanted = new Map<string, { readonly scoped: ScopedKind; readonly selector: string }>();
    for (const scoped of kinds) {
      for (const selector of this.#cluster.identity.selectors) {
        wanted.set(watchId(scoped, selector), { scoped, selector });
      }
    }
    for (const [id, watch] of this.#watches) {
      const isWanted = watch.key === undefined ? wanted.has(id) : isUnselected(this.#objects.get(watch.key));
      if (!isWanted) this.#stop(watch);
    }
    for (const [id, { scoped, selector }] of wanted) {
      if (this.#watches.has(id)) continue;
      this.#start(id, scoped, { labelSelector: selector, ...this.#placeOf(scoped.resource) }, signal);
    }
    this.#announce();
  }

  /** Call it after a CRD or APIService changed: versions may have been added or removed, and kinds may be back. */
  refresh(): void {
    for (const watch of this.#watches.values()) watch.refresh().catch(() => {});
  }

  /** Lists every kind once, without watching, for a one-shot run. Reports the kinds that cannot be listed. */
  async list(kinds: readonly ScopedKind[], signal: AbortSignal): Promise<void> {
    const { client, identity } = this.#cluster;
    const one = async (scoped: ScopedKind, labelSelector: string): Promise<void> => {
      const { resource, metadataOnly } = scoped;
      const servedVersions = await client.discovery.versions(resource, signal);
      try {
        for await (const page of client.list(resource, {
          labelSelector,
          metadataOnly,
          ...this.#placeOf(resource),
          signal,
        })) {
          for (const object of page.objects)
            this.put(this.#observe(object, { scoped, servedVersions, isSelected: true }));
        }
      } catch (error) {
        this.#setAvailability(resource, error as KeelsonError);
      }
    };
    await Promise.all(kinds.flatMap((scoped) => identity.selectors.map((selector) => one(scoped, selector))));
    this.#announce();
  }

  /**
   * Stores an object's state from one of our responses, unless a watch has reported a newer state or its deletion.
   * `applied` is the digest that was applied, if this state is the result. `sentAt` is the request's monotonic start
   * time.
   */
  put(
    record: LiveRecord,
    { applied, sentAt }: { readonly applied?: Digest | undefined; readonly sentAt?: number } = {},
  ): void {
    const { key } = record;
    const row = this.#objects.get(key);
    const known = row?.live;
    // The watch delivered this state first, and it was found in sync.
    if (applied !== undefined && isSameState(record, known) && row?.decision.kind === "converged") return;
    const baseline = applied === undefined ? undefined : baselineOf(record, applied);
    const newest = known?.resourceVersion ?? this.#gone.get(key);
    const isUnlisted = known === undefined && sentAt !== undefined && this.#isOlderThanList(record, sentAt);
    if (isUnlisted || (newest !== undefined && isOlder(record.resourceVersion, newest))) {
      if (baseline !== undefined) this.#objects.setBaseline(key, baseline);
      else if (isUnlisted) this.#objects.reconsider(key);
      return;
    }
    const live = known?.isSelected === true && !record.isSelected ? { ...record, isSelected: true } : record;
    this.#objects.put(live, { baseline });
    this.#followByName(key);
  }

  /**
   * Clears the tombstone before an object is recreated, so that only later deletions override the response. A restored
   * etcd may return the deleted object with a much older version.
   */
  clearTombstone(key: string): void {
    this.#gone.delete(key);
  }

  /** See {@link Cluster.seen}. */
  seen(desired: DesiredObject, state: KubeObject["metadata"]): LiveRecord | undefined {
    const row = this.#objects.get(desired.key);
    const known = row?.live;
    if (known === undefined || known.uid !== state.uid || known.resourceVersion !== state.resourceVersion)
      return undefined;
    return known.holdsDesired && known.isSelected && row?.desired === desired ? known : undefined;
  }

  /** Stores an object that was read outside a watch. See {@link put} for `sentAt`. */
  putRead(
    object: KubeObject,
    resource: ApiResource,
    read: { readonly servedVersions: readonly string[]; readonly metadataOnly: boolean; readonly sentAt: number },
  ): void {
    const { servedVersions, metadataOnly, sentAt } = read;
    // A selector finds an object with these labels, so a later list without it means that it was deleted.
    const isSelected = this.#cluster.identity.classLabels(object.metadata.labels ?? {}).length > 0;
    this.put(this.#observe(object, { scoped: { resource, metadataOnly }, servedVersions, isSelected }), { sentAt });
  }

  /** A list that ended during the request would have had this state, unless the object was deleted. No event reports that. */
  #isOlderThanList({ ref, resourceVersion, isSelected }: LiveRecord, sentAt: number): boolean {
    const list = this.#lists.get(groupKindKey(ref));
    return isSelected && list !== undefined && list.endedAt > sentAt && isOlder(resourceVersion, list.resourceVersion);
  }

  #placeOf(resource: ApiResource): { readonly namespace?: string } {
    const { namespace } = this.#cluster.identity;
    return namespace === undefined || !resource.namespaced ? {} : { namespace };
  }

  #start(
    id: string,
    scoped: ScopedKind,
    selected: { labelSelector?: string; fieldSelector?: string; namespace?: string; key?: string },
    signal: AbortSignal,
  ): void {
    const { client, clock } = this.#cluster;
    const { resource, metadataOnly } = scoped;
    const { key, ...selection } = selected;
    let servedVersions: readonly string[] = [resource.version];
    const heartbeat = this.#cluster.watchdog?.heart("watches", groupKindKey(resource));
    const reflector = new Reflector<LiveRecord>({
      client,
      heartbeat,
      clock,
      resource,
      metadataOnly,
      ...selection,
      unavailableMaxMs: limitedWait(LONGEST_WAIT_MS, this.#cluster),
      project: (object) => this.#observe(object, { scoped, servedVersions, isSelected: key === undefined }),
      onEvent: (event) => this.#onEvent(watch, event),
    });
    const refresh = async (): Promise<void> => {
      if (watch.state === "unavailable") reflector.retryNow();
      servedVersions = await client.discovery.versions(resource, signal);
    };
    const watch: Watch = { id, scoped, stop: new AbortController(), key, refresh, state: "listing" };
    this.#watches.set(id, watch);
    const run = async (): Promise<void> => {
      heartbeat?.expect("discovering API versions", VERSIONS_WITHIN_MS);
      servedVersions = await client.discovery.versions(resource, signal);
      await reflector.run(AbortSignal.any([signal, watch.stop.signal]));
    };
    // A reflector only ends by abort, so this is a discovery failure. Start the reflector anyway: it retries.
    run().catch(() => {
      if (!signal.aborted && !watch.stop.signal.aborted)
        reflector.run(AbortSignal.any([signal, watch.stop.signal])).catch(() => {});
    });
  }

  #stop(watch: Watch): void {
    watch.stop.abort();
    this.#watches.delete(watch.id);
    this.#objects.forget(watch.id);
    // The error of a kind ends with its last failing watch, for example after its CRD was deleted.
    const { resource } = watch.scoped;
    const isFailing = ({ state, scoped }: Watch): boolean =>
      state === "unavailable" && groupKindKey(scoped.resource) === groupKindKey(resource);
    if (isFailing(watch) && ![...this.#watches.values()].some(isFailing)) this.#setAvailability(resource, undefined);
  }

  /** Watches an EnsureExists object by name if it lacks our label, because no selector finds it. */
  #followByName(key: string): void {
    const row = this.#objects.get(key);
    const id = `${NAMED}${key}`;
    const resource = row?.desired?.resource;
    if (this.#signal === undefined || resource === undefined || !isUnselected(row) || this.#watches.has(id)) return;
    const { namespace, name } = parseRefKey(key);
    const selection = { namespace, fieldSelector: `metadata.name=${name}`, key };
    this.#start(id, { resource, metadataOnly: true }, selection, this.#signal);
  }

  #observe(
    object: KubeObject,
    how: { readonly scoped: ScopedKind; readonly servedVersions: readonly string[]; readonly isSelected: boolean },
  ): LiveRecord {
    const { resource } = how.scoped;
    const { namespace = "", name = "" } = object.metadata;
    const key = refKey({ group: resource.group, kind: resource.kind, namespace, name });
    const { desired, baseline, live: known } = this.#objects.get(key) ?? NOTHING_KNOWN;
    // The event for our own apply, whose response was already processed.
    const isEcho = known !== undefined && isAnswered(known, object, baseline) && baseline?.digest === desired?.digest;
    if (isEcho && trackingReliable(object, how.servedVersions)) {
      return known.isSelected || !how.isSelected ? known : { ...known, isSelected: true };
    }
    return observe(object, {
      identity: this.#cluster.identity,
      desired,
      baseline,
      servedVersions: how.servedVersions,
      isSelected: how.isSelected,
      isPartial: how.scoped.metadataOnly,
      maskSecrets: this.#objects.maskSecrets,
    });
  }

  #onEvent(watch: Watch, event: ReflectorEvent<LiveRecord>): void {
    switch (event.kind) {
      case "upsert":
        this.#onUpsert(watch, event.record, event.initial);
        return;
      case "delete":
        this.#onDelete(watch, event.record.key, event.resourceVersion);
        return;
      case "synced":
        if (watch.key === undefined) this.#dropUnlisted(watch, event.resourceVersion);
        this.#onState(watch, "synced", undefined);
        return;
      case "unavailable":
        this.#onState(watch, "unavailable", event.error);
        return;
    }
  }

  #onUpsert(watch: Watch, record: LiveRecord, isInitial: boolean): void {
    const { key } = record;
    const { desired, live: known } = this.#objects.get(key) ?? NOTHING_KNOWN;
    // If a kind is watched in several versions, only the manifest's version counts for a desired object.
    if (desired?.resource !== undefined && desired.resource.version !== watch.scoped.resource.version) return;
    // A relist wins even with lower versions, because etcd may have been restored from a backup.
    if (!isInitial && known !== undefined && isOlder(record.resourceVersion, known.resourceVersion)) return;
    if (!record.isSelected && known?.isSelected === true) return;
    this.#objects.put(record, { source: watch.id, isSettled: !isInitial || this.isSynced });
  }

  #onDelete({ id }: Watch, key: string, resourceVersion: string): void {
    const row = this.#objects.get(key);
    if (row?.live === undefined || (row.source !== "" && row.source !== id)) return;
    if (isOlder(resourceVersion, row.live.resourceVersion)) {
      // The object was applied after this deletion. If it exists, the watch reports it again; if not, the next list
      // drops it.
      this.#objects.disown(key);
      return;
    }
    this.#addTombstone(key, resourceVersion);
    this.#objects.drop(key);
  }

  #addTombstone(key: string, resourceVersion: ResourceVersion): void {
    this.#gone.delete(key);
    this.#gone.set(key, resourceVersion);
    const [oldest] = this.#gone.keys();
    if (this.#gone.size > MAX_GONE && oldest !== undefined) this.#gone.delete(oldest);
  }

  #onState(watch: Watch, state: "synced" | "unavailable", error: KeelsonError | undefined): void {
    const before = watch.state;
    watch.state = state;
    if (state === "synced" && watch.key !== undefined) this.#dropUnseen(watch.key, watch.id);
    if (state === "unavailable" || before === "unavailable") {
      this.#setAvailability(watch.scoped.resource, error);
    }
    this.#announce();
  }

  #setAvailability(resource: ApiResource, error: KeelsonError | undefined): void {
    const kind = groupKindKey(resource);
    if (error === undefined) this.#unavailable.delete(kind);
    else this.#unavailable.set(kind, error);
    this.#listener.onAvailability(resource, error);
  }

  /** An object that was looked up may have been deleted before its watch started, and then no event reports that. */
  #dropUnseen(key: string, id: string): void {
    const row = this.#objects.get(key);
    if (row?.live !== undefined && !row.live.isSelected && row.source !== id) this.#objects.drop(key);
  }

  /**
   * The same for objects that were applied while a watch was broken, and may have been deleted before the relist. An
   * object that is newer than the list was either applied since, and the watch reports it shortly, or lost in an etcd
   * restore.
   */
  #dropUnlisted({ scoped, id }: Watch, listedAt: string): void {
    const kind = groupKindKey(scoped.resource);
    // The watch of another selector may still report the object. The last one to finish its list decides.
    for (const other of this.#watches.values())
      if (
        other.id !== id &&
        other.key === undefined &&
        other.state === "listing" &&
        groupKindKey(other.scoped.resource) === kind
      )
        return;
    this.#lists.set(kind, { resourceVersion: listedAt, endedAt: this.#cluster.clock.monotonic() });
    const newer: LiveRecord[] = [];
    for (const { key, live, source } of [...this.#objects.all]) {
      if (live === undefined || source !== "" || !live.isSelected || groupKindKey(live.ref) !== kind) continue;
      if (isOlder(listedAt, live.resourceVersion)) newer.push(live);
      else this.#objects.drop(key);
    }
    if (newer.length > 0) this.#cluster.clock.after(REPORTED_WITHIN_MS, () => this.#dropUnreported(newer));
  }

  #dropUnreported(records: readonly LiveRecord[]): void {
    if (this.#signal?.aborted !== false) return;
    for (const live of records) {
      const row = this.#objects.get(live.key);
      if (row?.live === live && row.source === "") this.#objects.drop(live.key);
    }
  }

  #announce(): void {
    const isSynced = this.isSynced;
    if (isSynced && !this.#wasSynced) {
      this.#objects.settle();
      this.#listener.onSynced();
    }
    this.#wasSynced = isSynced;
  }
}

const NOTHING_KNOWN: Partial<ObjectRow> = {};

/** Whether an EnsureExists object exists without the label that the selectors need. */
function isUnselected(row: ObjectRow | undefined): boolean {
  return row?.desired?.mode === "EnsureExists" && row.live?.isSelected === false;
}

function isSameState(a: LiveRecord, b: LiveRecord | undefined): boolean {
  return a.uid === b?.uid && a.resourceVersion === b.resourceVersion;
}

/** Whether both the record and the object are still in the state that our last apply returned. */
function isAnswered(known: LiveRecord, { metadata }: KubeObject, baseline: Baseline | undefined): boolean {
  return (
    known.resourceVersion === metadata.resourceVersion &&
    known.uid === metadata.uid &&
    baseline?.resourceVersion === known.resourceVersion &&
    equalsBaseline(known, baseline)
  );
}

const NAMED = "name:";
/** Far longer than discovery takes, including its retries. */
const VERSIONS_WITHIN_MS = 15 * 60_000;

/** An open watch reports an applied object well within this time. */
const REPORTED_WITHIN_MS = 5_000;

/** Responses arrive quickly, so old tombstones are not needed. */
const MAX_GONE = 1_000;

function watchId({ resource, metadataOnly }: ScopedKind, selector: string): string {
  return `${groupKindKey(resource)}@${resource.version}${metadataOnly ? "/metadata" : ""}?${selector}`;
}
