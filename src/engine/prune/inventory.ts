import { addonOf, addonOfFile } from "../../manifest/index.ts";
import { type ObjectRef, refKey } from "../../object/index.ts";
import type { DesiredSet } from "../desired.ts";
import type { LiveRecord } from "../live/record.ts";

/** What Keelson remembers about an object that the source no longer declares. */
export interface InventoryEntry {
  /** The files that declared the object just before its removal. Empty if unknown. */
  readonly files: readonly string[];
  /** The object's add-on. Set if the add-on is known but the file is not. */
  readonly addon?: string | undefined;
  /** The sequence number of the last desired set that contained the object. Undefined if that is not known. */
  readonly set?: number | undefined;
  /** The monotonic time, in milliseconds, of the first snapshot without the object. */
  readonly sinceMs: number;
  /**
   * Sequence numbers of source changes. The first is the change that removed the object. The rest are earlier changes that
   * the object's add-on had not applied by then. Empty if the current change removed the object.
   */
  readonly changes: readonly number[];
  /** Source problems that already existed when the object was last declared, and so cannot be the reason it is missing. */
  readonly knownBroken: ReadonlySet<string>;
  /** The source has been missing or empty at some point since it last declared the object. */
  readonly sinceEmpty: boolean;
  /**
   * The object is a leftover: it was removed from the source before Keelson first scanned the cluster, or at a time when its
   * kind was not pruned.
   */
  readonly isLeftOver: boolean;
  /**
   * The object was missing while the source was stable and had no errors. From then on it counts as removed, even if an
   * error appears later.
   */
  readonly isRemoved?: boolean;
  /**
   * The object is deleted only if a user confirms its deletion explicitly. Set in these cases:
   * - The status has reported that the object needs a confirmation.
   * - A user confirmed other deletions, which would have unblocked this one as a side effect.
   * - Its last manifest protected it, but could not be applied.
   */
  readonly needsConfirmation?: boolean;
}

/**
 * The part of the {@link Inventory} that the engine stores, as JSON. The other fields of an {@link InventoryEntry} are
 * stored elsewhere: `files` and `set` by the source, and `changes` by the class `Changes`.
 */
export interface MissingState {
  /** The keys of the source's problems, such as unreadable files, in the last snapshot. */
  readonly broken: readonly string[];
  /**
   * The source directory was empty at some point before Keelson had listed the cluster's objects. For an object that is not
   * in `missing`, this is the default of `InventoryEntry.sinceEmpty`.
   */
  readonly wasEmpty: boolean;
  readonly missing: readonly {
    readonly key: string;
    readonly knownBroken: readonly string[];
    readonly sinceEmpty: boolean;
    readonly isLeftOver?: boolean;
    readonly isRemoved?: boolean;
    readonly needsConfirmation?: boolean;
  }[];
}

/** The inputs of an {@link Inventory} other than the snapshots. */
export interface InventoryOptions {
  /** Whether a removed object's kind is pruned. Default: every kind is pruned. */
  readonly isPruned?: (key: string) => boolean;
  /**
   * True if Keelson has never scanned this cluster. Undesired objects that the first scan finds are then marked as leftovers
   * (`InventoryEntry.isLeftOver`). Default: false.
   */
  readonly isInitialSearch?: boolean;
}

/** Where an object was last declared. */
export type Origin = Pick<InventoryEntry, "files" | "set">;

/**
 * A placeholder reference for a package's stored record and hook objects. With it, the prune rules can delete the record
 * and the hooks under the same conditions as the package's other objects.
 */
export function packageRef(name: string): ObjectRef {
  return { group: "keelson.dev", kind: "Addon", namespace: "", name };
}

const PACKAGES = refKey(packageRef(""));

/** Whether a key is that of a {@link packageRef}. */
export function isPackageKey(key: string): boolean {
  return key.startsWith(PACKAGES);
}

const LONG_AGO = Number.NEGATIVE_INFINITY;
const NO_PROBLEMS: ReadonlySet<string> = new Set();

/**
 * Tracks the objects that were removed from the source. For each object, it stores where the object was declared, when and
 * by which change it was removed, and which errors the source has had since. A set's engine and source share one inventory.
 */
export class Inventory {
  readonly #entries: Map<string, Partial<InventoryEntry>> = new Map();
  /**
   * The uids of objects whose deletion needs a confirmation, but that this process has not seen as removed yet. Once it has,
   * the uid is removed here and `needsConfirmation` is set on the object's entry.
   */
  readonly #unseen: Set<string> = new Set();
  /** The keys of the objects whose `needsConfirmation` comes only from a stored state, and was not set by this process. */
  readonly #inherited: Set<string> = new Set();
  #broken: ReadonlySet<string> = NO_PROBLEMS;
  /** The source's problems from before this process started. The default of `InventoryEntry.knownBroken`. */
  #initialBroken: ReadonlySet<string> = NO_PROBLEMS;
  #wasEmpty = false;
  #startedMs = 0;
  #returns = 0;
  #desired: DesiredSet | undefined;
  #isInitialSearch = false;
  #isPruned: (key: string) => boolean = () => true;

  /** Continues from a stored state. Call it before the first snapshot. */
  open(state?: MissingState, { isPruned = () => true, isInitialSearch = false }: InventoryOptions = {}): this {
    this.#isPruned = isPruned;
    this.#isInitialSearch = isInitialSearch;
    this.#broken = state === undefined ? NO_PROBLEMS : new Set(state.broken);
    this.#initialBroken = this.#broken;
    this.#wasEmpty = state?.wasEmpty ?? false;
    for (const { key, knownBroken, isLeftOver = isInitialSearch, ...flags } of state?.missing ?? []) {
      this.#update(key, { ...flags, knownBroken: new Set(knownBroken), isLeftOver, sinceMs: LONG_AGO });
      if (flags.needsConfirmation === true) this.#inherited.add(key);
    }
    return this;
  }

  /** How often a removed object has become desired again in this process. */
  get returns(): number {
    return this.#returns;
  }

  /** Whether the one-time search of the whole cluster is still pending. */
  get isInitialSearch(): boolean {
    return this.#isInitialSearch;
  }

  /**
   * Ends the initial search of the whole cluster. `live` has the keys of the undesired objects that the search found. Their
   * entries get `isLeftOver`. Objects that are found later are assumed to have been removed after the search.
   */
  endInitialSearch(live: Iterable<string>): void {
    if (!this.#isInitialSearch) return;
    for (const key of live) this.note(key, {});
    this.#isInitialSearch = false;
  }

  /**
   * Updates the inventory from a new snapshot of the source. `now` is a monotonic time. `changesOf` returns the
   * `InventoryEntry.changes` of a newly removed object, given its add-on and its key.
   */
  advance(
    desired: DesiredSet,
    now: number,
    changesOf: (addon: string, key: string) => readonly number[] = () => [],
  ): void {
    const previous = this.#desired;
    if (previous === undefined) this.#startedMs = now;
    for (const [key, { origin, manifest }] of previous?.objects ?? []) {
      const known = this.#entries.get(key);
      if (desired.objects.has(key) || known?.sinceMs !== undefined) continue;
      const since = { sinceMs: now, sinceEmpty: false, isLeftOver: false, knownBroken: this.#broken };
      this.#update(key, { files: [origin.file], ...known, ...since, changes: changesOf(addonOf(manifest), key) });
    }
    for (const [key, { sinceMs }] of this.#entries) {
      if (!desired.objects.has(key)) continue;
      this.#entries.delete(key);
      if (sinceMs !== undefined) this.#returns += 1;
    }
    if (desired.isEmpty) {
      this.#wasEmpty = true;
      for (const key of this.keys()) this.#update(key, { sinceEmpty: true });
    }
    this.#broken = new Set(desired.broken);
    this.#desired = desired;
  }

  /**
   * Merges the state that another leader has stored meanwhile. A prune that is held in either state stays held, except that
   * the newer state replaces a `needsConfirmation` from an older one. The object may have been declared again in between,
   * which a follower with old files does not notice.
   */
  merge(state: MissingState): void {
    this.#unseen.clear();
    for (const { key, knownBroken, sinceEmpty, isLeftOver, isRemoved = false, needsConfirmation } of state.missing) {
      if (this.#desired?.objects.has(key) === true) continue;
      const own = this.of(key);
      const isSetHere = own.needsConfirmation === true && !this.#inherited.has(key);
      this.note(key, {
        sinceEmpty: own.sinceEmpty || sinceEmpty,
        isLeftOver: own.isLeftOver || isLeftOver === true,
        needsConfirmation: isSetHere || needsConfirmation === true,
        knownBroken: new Set(knownBroken.filter((problem) => own.knownBroken.has(problem))),
        isRemoved,
      });
      if (needsConfirmation === true && !isSetHere) this.#inherited.add(key);
    }
  }

  /** The entry of an object that is missing from the current snapshot, with defaults for unknown fields. */
  of(key: string): InventoryEntry {
    const known = this.#entries.get(key);
    // Avoid a copy if no default is needed: the rules call this several times for each object.
    if (known !== undefined && hasAllFields(known)) return known;
    return {
      files: [],
      changes: [],
      knownBroken: this.#initialBroken,
      sinceEmpty: this.#wasEmpty,
      sinceMs: this.#startedMs,
      isLeftOver: this.#isInitialSearch,
      ...known,
    };
  }

  /**
   * The source problems that may explain why an object is missing: problems that appeared or changed since the object was
   * last declared.
   */
  holdersOf(key: string): readonly string[] {
    if (this.#broken.size === 0) return [];
    const { knownBroken } = this.of(key);
    return [...this.#broken].filter((problem) => !knownBroken.has(problem));
  }

  /** Changes the entry of an object that is in the cluster. */
  note(key: string, change: Partial<InventoryEntry>): void {
    this.#entries.set(key, { ...this.of(key), ...change });
    if (change.needsConfirmation !== undefined) this.#inherited.delete(key);
  }

  /** The add-on that last declared an object, if known. Only for objects from plain files, not from packages. */
  addonOf(key: string): string | undefined {
    const { files: [file] = [], addon } = this.#entries.get(key) ?? {};
    return file === undefined ? addon : addonOfFile(file);
  }

  /** Records the add-on of objects that may have been removed from the source while Keelson was not running. */
  setAddon(keys: readonly string[], addon: string): void {
    for (const key of keys) if (this.#desired?.objects.has(key) !== true) this.#update(key, { addon });
  }

  /** Restores `EngineState.passedOver`: the uids of the objects that need a confirmation. */
  requireConfirmation(uids: readonly string[] = []): void {
    for (const uid of uids) this.#unseen.add(uid);
  }

  /**
   * Takes the removed objects that exist in the cluster. Sets `needsConfirmation` on each object whose uid was passed to
   * {@link requireConfirmation}.
   */
  see(live: readonly LiveRecord[]): void {
    for (const { key, uid } of this.#unseen.size > 0 ? live : [])
      if (this.#unseen.delete(uid)) this.note(key, { needsConfirmation: true });
  }

  /** The uids passed to {@link requireConfirmation} whose objects have not been seen in the cluster yet. */
  get unseen(): readonly string[] {
    return [...this.#unseen];
  }

  /** Records where an object was last declared. The object need not exist in the cluster. */
  setOrigin(key: string, origin: Origin): void {
    this.#update(key, origin);
  }

  /** Replaces `InventoryEntry.changes` for all removed objects. */
  setChanges(changes: ReadonlyMap<string, readonly number[]>): void {
    for (const key of new Set([...this.#entries.keys(), ...changes.keys()]))
      this.#update(key, { changes: changes.get(key) ?? [] });
  }

  /**
   * Replaces the records of where objects were last declared. Clears every existing `InventoryEntry.set`, because sequence
   * numbers from different processes cannot be compared.
   */
  setOrigins(origins: ReadonlyMap<string, Origin>): void {
    for (const key of this.#entries.keys()) this.#update(key, { set: undefined });
    for (const [key, origin] of origins) this.#update(key, origin);
  }

  /**
   * Forgets the objects that are not in `live`. If the source has recorded where such an object was declared, only that
   * location is kept. It is needed if an etcd restore brings the object back.
   */
  retain(live: ReadonlySet<string>): void {
    this.#unseen.clear();
    for (const [key, { files = [], set }] of this.#entries) {
      if (live.has(key) || isPackageKey(key) || this.#desired?.objects.has(key) === true) continue;
      if (set === undefined) this.#entries.delete(key);
      else this.#entries.set(key, { files, set });
    }
  }

  /**
   * The state that must survive a restart. `live` has the keys of the undesired objects in the cluster. `isComplete` is
   * false while some kinds are not listed yet. An object that is not in `live` may then still exist, so all entries are
   * stored. Otherwise a held prune could be forgotten.
   */
  state(live: Iterable<string>, isComplete: boolean): MissingState {
    const keys = isComplete ? live : [...live, ...this.keys()];
    const missing = [...new Set(keys)].sort().map((key) => {
      const { knownBroken, sinceEmpty, isLeftOver, isRemoved, needsConfirmation } = this.of(key);
      return {
        key,
        knownBroken: [...knownBroken].sort(),
        sinceEmpty,
        ...(isRemoved && { isRemoved }),
        ...((isLeftOver || (isRemoved && !this.#isPruned(key))) && { isLeftOver: true }),
        ...(needsConfirmation && { needsConfirmation }),
      };
    });
    const broken = isComplete ? this.#broken : [...this.#broken].filter((problem) => this.#initialBroken.has(problem));
    return { broken: [...broken].sort(), wasEmpty: this.#wasEmpty && !isComplete, missing };
  }

  /** The keys of the objects that are known to be removed. They need not be in the cluster any more. */
  keys(): readonly string[] {
    return [...this.#entries].flatMap(([key, { sinceMs }]) => (sinceMs === undefined ? [] : key));
  }

  /** The keys of the objects for which it is known which files last declared them. */
  withOrigin(): readonly string[] {
    return [...this.#entries].flatMap(([key, { files }]) => (files?.length ? key : []));
  }

  #update(key: string, change: Partial<InventoryEntry>): void {
    this.#entries.set(key, { ...this.#entries.get(key), ...change });
  }
}

function hasAllFields(entry: Partial<InventoryEntry>): entry is InventoryEntry {
  const { files, changes, knownBroken, sinceEmpty, sinceMs, isLeftOver } = entry;
  return ![files, changes, knownBroken, sinceEmpty, sinceMs, isLeftOver].includes(undefined);
}
