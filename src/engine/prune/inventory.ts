import { addonOfFile } from "../../manifest/index.ts";
import type { DesiredSet } from "../desired.ts";
import type { LiveRecord } from "../live/record.ts";

/** What Keelson remembers about an object that the source no longer declares. */
export interface InventoryEntry {
  /** The files that declared the object just before its removal. Empty unless this process has seen that. */
  readonly files: readonly string[];
  /** @deprecated Only {@link Inventory.addonOf} reads it. */
  readonly addon?: string | undefined;
  /** @deprecated The engine neither reads nor writes it. */
  readonly set?: number | undefined;
  /** @deprecated The engine does not read it. */
  readonly changes: readonly number[];
  /** The monotonic time, in milliseconds, of the first snapshot without the object. */
  readonly sinceMs: number;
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
   */
  readonly needsConfirmation?: boolean;
}

/** The part of the {@link Inventory} that the engine stores, as JSON. */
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
type Origin = Pick<InventoryEntry, "files" | "set">;

const UNKNOWN = { files: [], changes: [] } as const;
const LONG_AGO = Number.NEGATIVE_INFINITY;
const NO_PROBLEMS: ReadonlySet<string> = new Set();

/**
 * Tracks the objects that have left the desired set: when they did, and what was reported about them. For a set without a
 * `RemovalSource`, it also tracks the errors that may hide them.
 */
export class Inventory {
  readonly #entries: Map<string, InventoryEntry> = new Map();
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
      this.#entries.set(key, {
        ...UNKNOWN,
        ...flags,
        knownBroken: new Set(knownBroken),
        isLeftOver,
        sinceMs: LONG_AGO,
      });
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

  /** Updates the inventory from a new desired set. `now` is a monotonic time. */
  advance(desired: DesiredSet, now: number): void {
    const previous = this.#desired;
    if (previous === undefined) this.#startedMs = now;
    const since = { sinceMs: now, sinceEmpty: false, isLeftOver: false, knownBroken: this.#broken };
    for (const [key, { origin }] of previous?.objects ?? [])
      if (!desired.objects.has(key)) this.#entries.set(key, { ...UNKNOWN, files: [origin.file], ...since });
    for (const key of this.#entries.keys()) {
      if (!desired.objects.has(key)) continue;
      this.#entries.delete(key);
      this.#returns += 1;
    }
    if (desired.isEmpty) {
      this.#wasEmpty = true;
      for (const key of this.keys()) this.note(key, { sinceEmpty: true });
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
    return (
      this.#entries.get(key) ?? {
        ...UNKNOWN,
        knownBroken: this.#initialBroken,
        sinceEmpty: this.#wasEmpty,
        sinceMs: this.#startedMs,
        isLeftOver: this.#isInitialSearch,
      }
    );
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

  /** Forgets the objects that are not in `live`. */
  retain(live: ReadonlySet<string>): void {
    this.#unseen.clear();
    for (const key of this.#entries.keys()) if (!live.has(key)) this.#entries.delete(key);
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
    return [...this.#entries.keys()];
  }

  /** @deprecated Use `Engine.addonOf`. */
  addonOf(key: string): string | undefined {
    const { files, addon } = this.of(key);
    return files[0] === undefined ? addon : addonOfFile(files[0]);
  }

  /** @deprecated Use {@link note}. */
  setAddon(keys: readonly string[], addon: string): void {
    for (const key of keys) if (this.#desired?.objects.has(key) !== true) this.note(key, { addon });
  }

  /** @deprecated Use {@link note}. */
  setOrigin(key: string, origin: Origin): void {
    this.note(key, origin);
  }

  /** @deprecated Use {@link note}. */
  setOrigins(origins: ReadonlyMap<string, Origin>): void {
    for (const [key, origin] of origins) this.note(key, origin);
  }

  /** @deprecated Use {@link note}. */
  setChanges(changes: ReadonlyMap<string, readonly number[]>): void {
    for (const key of new Set([...this.keys(), ...changes.keys()])) this.note(key, { changes: changes.get(key) ?? [] });
  }

  /** @deprecated Use {@link keys} and {@link of}. */
  withOrigin(): readonly string[] {
    return this.keys().filter((key) => this.of(key).files.length > 0);
  }
}
