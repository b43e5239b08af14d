import type { Digest } from "../../object/index.ts";
import { compareText } from "../../object/index.ts";
import type { DesiredSet } from "../desired.ts";
import type { Inventory } from "./inventory.ts";

/** The deletions and applies that are still pending from earlier source changes. Stored as JSON. */
export interface ChangesState {
  /**
   * The keys of removed objects, grouped by the id of the source change that removed them. The newest change comes first. A
   * key may appear in several groups.
   */
  readonly removed: readonly (readonly [change: number, keys: readonly string[]])[];
  readonly unapplied: readonly (readonly [key: string, digest: Digest, change: number])[];
  /**
   * For each entry of `unapplied`, in the same order: its add-on, and the ids of the source changes whose prunes wait for
   * that entry. The ids include every change to the add-on since it was last fully applied. If they include other
   * changes too, `edits` has only the add-on's own.
   */
  readonly joined?: readonly (readonly [addon: string, changes: readonly number[], edits?: readonly number[]])[];
  /**
   * The keys in `removed` that were desired only because the leader's files were outdated. It then applies the newest
   * revision, which has copies of the objects that an error hides. Unlike the end of a rollback, the end of that state does
   * not remove them again.
   */
  readonly copies?: readonly string[];
  /**
   * The keys in `removed` that a rollback or a dependency keeps out of the desired set, and that no error hides. The next
   * process therefore need not assume that its first change has fixed an error and moved them.
   */
  readonly withheld?: readonly string[];
  /** The errors in the source that came with an edit of an unapplied package, each with the ids of those changes. */
  readonly errors?: readonly (readonly [key: string, changes: readonly number[]])[];
}

/** A version of an object or package that is not applied yet. */
export interface Version {
  readonly key: string;
  readonly digest: Digest;
  readonly addon: string | undefined;
  /** True if it only records the source's version of a pinned add-on. */
  readonly isBehindPin?: true;
}

type Inputs = Pick<DesiredSet, "policies" | "objects" | "delayed" | "isHeld">;

/** A version that an earlier source change introduced and that is still not applied. */
interface Earlier extends Omit<Version, "key"> {
  readonly change: number;
  /** The changes whose prunes wait for it. */
  readonly joined: readonly number[];
  /** The changes that edited its add-on since that was last fully applied. */
  readonly edits: readonly number[];
}

/**
 * Limits the list of source change ids, which grows if an add-on is edited repeatedly without being applied. Only the
 * oldest `MAX_JOINED` and the newest `MAX_JOINED` ids are kept.
 */
const MAX_JOINED = 20;
const NOTHING: ChangesState = { removed: [], unapplied: [] };

/**
 * Numbers the source changes. A source change is one edit of the files, or several edits in quick succession. A removed
 * object is pruned only after the other objects of the same change are applied, because one of them may replace it. The
 * numbers keep the prune from waiting for unrelated changes too.
 *
 * For earlier changes, only the pending deletions and applies are remembered. Any other deletion or apply is treated as part
 * of the current change.
 */
export class Changes {
  readonly #inventory: Inventory;
  readonly #addonOf: (key: string) => string | undefined;
  #current = 0;
  #begun: ChangesState | undefined;
  #earlier: ReadonlyMap<string, Earlier> = new Map();
  #byAddon: ReadonlyMap<string | undefined, Pick<Earlier, "joined" | "edits">> = new Map();
  /**
   * For each removed object that a rollback restored: the ids of the source changes that had removed it. When the rollback
   * ends, the object counts as removed by those changes again.
   */
  #restored: Map<string, readonly number[]> = new Map();
  /** See {@link takeOver}. */
  #wereRestored: Set<string> = new Set();
  #inputs: Inputs | undefined;
  /** The ids of earlier source changes whose prunes must also wait for the current change. See {@link takeInputs}. */
  #replaced: readonly number[] = [];
  /** See {@link includeHidden} and {@link takeErrors}. */
  #hidden: readonly number[] = [];
  /** For each error in the source: the changes whose replacements it may hide. Undefined if the stored state did not say. */
  #errors: ReadonlyMap<string, readonly number[]> | undefined = new Map();

  /** `addonOf` returns the add-on that last declared a removed object, if that is known. */
  constructor(inventory: Inventory, addonOf: (key: string) => string | undefined = () => undefined) {
    this.#inventory = inventory;
    this.#addonOf = addonOf;
  }

  /**
   * Continues from the state that another process has stored. `isKnown` returns whether an object was already removed then, or
   * is desired now. Any other object of the state had been restored by a rollback that may have ended since. It then counts
   * as removed by the current change too, as in {@link ofRemoval}.
   */
  takeOver(state: ChangesState | undefined, isKnown: (key: string) => boolean): void {
    this.#errors = state?.errors && new Map(state.errors);
    this.begin(state);
    this.#wereRestored = new Set(this.restored.filter((key) => !isKnown(key)));
  }

  /** Starts a new change. `state` is the pending work of earlier changes. */
  begin(state: ChangesState | undefined): void {
    const { removed, unapplied, joined } = state ?? NOTHING;
    const byKey = new Map<string, number[]>();
    for (const [change, keys] of removed.toSorted(([a], [b]) => b - a))
      for (const key of keys) byKey.set(key, [...(byKey.get(key) ?? []), change]);
    this.#inventory.setChanges(byKey);
    [this.#restored, this.#wereRestored] = [byKey, new Set()];
    const removing = removed.map(([change]) => change);
    const [earlier, byAddon] = [
      new Map<string, Earlier>(),
      new Map<string | undefined, Pick<Earlier, "joined" | "edits">>(),
    ];
    for (const [at, [key, digest, change]] of unapplied.entries()) {
      // Earlier Keelson releases did not store `joined`. Fall back to their behaviour: an unapplied version delays the
      // removals of its own change and of all earlier changes.
      const [addon, changes, edits = changes] = joined?.[at] ?? [
        "",
        [change, ...removing.filter((each) => each < change)],
      ];
      earlier.set(key, { digest, change, addon: addon || undefined, joined: changes, edits });
      const own = byAddon.get(addon);
      if (addon !== "")
        byAddon.set(addon, { joined: union(own?.joined ?? [], changes), edits: union(own?.edits ?? [], edits) });
    }
    [this.#begun, this.#earlier, this.#byAddon] = [state, earlier, byAddon];
    const numbers = [
      ...removing,
      ...unapplied.map(([, , change]) => change),
      ...[...byAddon.values()].flatMap((each) => each.joined),
    ];
    this.#current = numbers.reduce((a, b) => Math.max(a, b), 0) + 1;
    this.#hidden = [];
    this.#errors &&= new Map(this.#errorsWithin(this.#delayedEdits));
    this.takeInputs(this.#inputs);
  }

  /**
   * Call this when an error in the source may have ended. If an object may be missing only because of an error, its prune
   * then also waits until the current change is applied.
   *
   * For example, an unreadable file makes its objects look removed. A later edit fixes the file and really removes one of
   * them. That object must not be pruned until the rest of this edit is applied.
   *
   * `live` has the keys of the undesired objects in the cluster. It is needed because the inventory lacks objects that
   * disappeared from the source while Keelson was not running. `undoubted` has the objects that no error could hide, for
   * example because all errors are older than their removal.
   */
  includeHidden(live: readonly string[] = [], undoubted: ReadonlySet<string> = new Set()): void {
    const hidden = [...this.#inventory.keys(), ...live].filter(
      (key) => !undoubted.has(key) && this.#inventory.of(key).isRemoved !== true,
    );
    this.#hidden = union(
      this.#hidden,
      hidden.flatMap((key) => this.thatRemoved(key)),
    );
  }

  /**
   * Does for the objects that a delayed package will drop what {@link includeHidden} does for removed ones. If the edit of
   * such a package came with an error, its prunes also wait for the changes that edit or fix that error.
   */
  takeErrors(keys: ReadonlySet<string>): void {
    const known = this.#errors;
    const ended = [...(known ?? [])].flatMap(([key, changes]) => (keys.has(key) ? [] : changes));
    this.#hidden = union(this.#hidden, ended);
    const origins = union([this.#current], known === undefined ? this.#delayedEdits : ended);
    this.#errors = new Map([...keys].map((key) => [key, known?.get(key) ?? origins]));
  }

  /** Each error with only those of its changes that are among `changes`. */
  #errorsWithin(changes: readonly number[]): NonNullable<ChangesState["errors"]> {
    return [...(this.#errors ?? [])].map(([key, all]) => [key, all.filter((each) => changes.includes(each))]);
  }

  /** The earlier changes that edited a package which is not applied yet. */
  get #delayedEdits(): readonly number[] {
    return [...this.#earlier].flatMap(([key, { edits }]) => (isWholePackage({ key }) ? edits : []));
  }

  /**
   * Finds pending versions that will never be applied: the package was edited again, or the object is no longer declared. A
   * prune that waited for such a version must wait for the whole current change instead.
   *
   * For example, one change moves an object into package A. Before A is applied, the next change moves the object on to
   * add-on B. The object must not be pruned before B is applied.
   */
  takeInputs(desired: Inputs | undefined): void {
    this.#inputs = desired;
    const { policies, objects, delayed } = desired ?? {};
    const isReplaced = ([key, { addon, digest }]: readonly [string, Earlier]): boolean =>
      isWholePackage({ key }) ? policies?.of(addon).input !== digest : !objects?.has(key) && !delayed?.has(key);
    const replaced = policies === undefined || policies.isSuspended ? [] : [...this.#earlier].filter(isReplaced);
    this.#replaced = replaced.flatMap(([, { joined }]) => joined);
  }

  /**
   * Called for an object that has just left the desired set. Returns the ids of the source changes that may have removed it.
   *
   * They include earlier changes to the object's add-on that had not taken effect yet. For example, a user deletes a manifest
   * while its add-on is pinned, and the object stays desired until the pin ends. A pause or a render delays a change too.
   *
   * They include the current change too, unless only such a delayed version has removed the object. That is so if the
   * current change has not edited the add-on, and cannot have removed the object in another way (`isUnrelated`).
   */
  ofRemoval(addon = "", key = "", isUnrelated = false): readonly number[] {
    const recorded = this.#restored.get(key);
    const delayed = isUnrelated ? this.#unchangedPackage(addon) : undefined;
    return union(delayed?.edits ?? [this.#current, ...this.#waitingIn(addon)], recorded ?? []);
  }

  #waitingIn(addon = ""): readonly number[] {
    return this.#earlier.get(packageKey(addon))?.edits ?? [];
  }

  /** Whether a removed object is desired again, because a stored revision has it. */
  isRestored(key: string): boolean {
    return this.#restored.has(key);
  }

  /** The objects that a rollback has brought back. */
  get restored(): readonly string[] {
    return [...this.#restored.keys()];
  }

  /**
   * Switches to a new desired set, and remembers the removed objects that a rollback restores. The callback `advance` must
   * pass the new set to the inventory. `isRestored` returns whether an object comes from a pinned revision.
   */
  follow(removed: readonly string[], isRestored: (key: string) => boolean, advance: () => void): void {
    const keys = [...removed, ...this.restored].filter(isRestored);
    for (const key of keys) this.#wereRestored.delete(key);
    const restored = keys.map((key) => [key, this.thatRemoved(key)] as const);
    advance();
    this.#restored = new Map(restored);
  }

  /** The ids of the source changes that removed an object, newest first. */
  thatRemoved(key: string): readonly number[] {
    const { changes } = this.#inventory.of(key);
    if (changes.length > 0 && !this.#wereRestored.has(key)) return changes;
    const recorded = changes.length > 0 ? [...changes, this.#current] : this.#restored.get(key);
    return union(recorded ?? [this.#current], this.#waitingIn(this.#addonOf(key)));
  }

  /**
   * The id of the source change that introduced this unapplied version. For a package's objects, the time of the render
   * counts. For example, a package is edited in change 1, but rendered during change 2. Change 2 then counts as having added
   * the new objects and removed the old ones.
   */
  thatBrought({ key, digest }: Version): number {
    const known = this.#earlier.get(key);
    return known?.digest === digest ? known.change : this.#current;
  }

  /**
   * The ids of the source changes whose prunes must wait until `version` is applied. They include earlier changes to the
   * same add-on that were never applied. For example, if a user edits a failing add-on and it still fails, the prunes from
   * before the edit keep waiting.
   */
  joinedBy(version: Version): readonly number[] {
    // An entry that only appears because a pin begins is no edit, so it cannot be the fix of an error.
    const hidden = version.isBehindPin && !this.#earlier.has(version.key) ? [] : this.#hidden;
    return this.#changesOf(version, "joined", [this.#current, ...this.#replaced, ...hidden]);
  }

  /** A list of an earlier version. For a version of the current change, `current` is added to the lists of its add-on. */
  #changesOf(version: Version, list: "joined" | "edits", current: readonly number[]): readonly number[] {
    const earlier = this.#earlierOf(version);
    if (earlier !== undefined) return earlier[list];
    const known = [this.#earlier.get(version.key), this.#byAddon.get(version.addon)];
    return union(
      current,
      known.flatMap((each) => each?.[list] ?? []),
    );
  }

  /**
   * Finds the entry that an earlier source change stored for this object version. If there is none, finds the entry for the
   * package version that the object was rendered from.
   */
  #earlierOf({ key, digest, addon = "" }: Version): Earlier | undefined {
    const known = this.#earlier.get(key);
    return known?.digest === digest ? known : this.#unchangedPackage(addon);
  }

  /** The version of a package that an earlier change left unapplied, unless the package has been edited since. */
  #unchangedPackage(addon: string): Earlier | undefined {
    const known = this.#earlier.get(packageKey(addon));
    return known && this.#inputs?.policies?.of(addon).input === known.digest ? known : undefined;
  }

  /** The versions from earlier changes that were still unapplied when the current change began. */
  get earlier(): ReadonlyMap<string, Omit<Version, "key">> {
    return this.#earlier;
  }

  /**
   * The state to store; undefined if nothing is pending. The result is deterministic.
   *
   * `isOpen` means that the source is still being edited, so the current change is incomplete. If that change has already
   * removed objects, this method returns the state from before it began. That way, a restart does not split the removals and
   * the remaining edits into two changes.
   */
  state(removed: readonly string[], unapplied: readonly Version[], isOpen = false): ChangesState | undefined {
    if (removed.length + unapplied.length === 0) return undefined;
    const groups = new Map<number, string[]>();
    for (const key of [...new Set([...removed, ...(unapplied.length > 0 ? this.restored : [])])].sort())
      for (const change of this.thatRemoved(key))
        if (groups.get(change)?.push(key) === undefined) groups.set(change, [key]);
    if (isOpen && groups.has(this.#current)) return this.#begun;
    const sorted = unapplied.toSorted((a, b) => compareText(a.key, b.key));
    const listsOf = (version: Version): NonNullable<ChangesState["joined"]>[number] => {
      const [addon, joined, edits] = [
        version.addon ?? "",
        this.joinedBy(version),
        this.#changesOf(version, "edits", [this.#current]),
      ];
      return edits.length === joined.length ? [addon, joined] : [addon, joined, edits];
    };
    const delayed = sorted.filter(isWholePackage).flatMap((each) => this.#changesOf(each, "edits", [this.#current]));
    const errors = this.#errorsWithin(delayed).filter(([, changes]) => changes.length > 0);
    return {
      removed: [...groups].sort(([a], [b]) => b - a),
      unapplied: sorted.map((each) => [each.key, each.digest, this.thatBrought(each)]),
      ...(sorted.length > 0 && { joined: sorted.map(listsOf) }),
      ...(this.#errors && delayed.length > 0 && { errors }),
    };
  }
}

/** The key for an entry that stands for a whole package or pinned add-on, rather than for one object. */
export function packageKey(name: string): string {
  return `package ${name}`;
}

/** Whether an entry stands for a whole package or pinned add-on, not for one object. */
export function isWholePackage({ key }: Pick<Version, "key">): boolean {
  return key.startsWith(packageKey(""));
}

function union(a: readonly number[], b: readonly number[]): readonly number[] {
  const all = [...new Set([...a, ...b])].sort((x, y) => y - x);
  return all.length <= 2 * MAX_JOINED ? all : [...all.slice(0, MAX_JOINED), ...all.slice(-MAX_JOINED)];
}
