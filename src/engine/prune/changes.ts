import type { Digest } from "../../object/index.ts";
import { compareText } from "../../object/index.ts";
import type { RemovalPolicies } from "../removal-policy.ts";
import type { Inventory } from "./inventory.ts";

/** The unfinished removals and applies of earlier changes. JSON. */
export interface ChangesState {
  /** Keys of removed objects, by change, newest first. A key may belong to several. */
  readonly removed: readonly (readonly [change: number, keys: readonly string[]])[];
  readonly unapplied: readonly (readonly [key: string, digest: Digest, change: number])[];
  /** For each row of `unapplied`: its add-on, and the numbers of all changes since that add-on was last fully applied. */
  readonly joined?: readonly (readonly [addon: string, changes: readonly number[]])[];
}

/** An object or package that is not applied yet. */
export interface Version {
  readonly key: string;
  readonly digest: Digest;
  readonly addon: string | undefined;
}

/** A version that an earlier change did not apply. */
interface Earlier extends Omit<Version, "key"> {
  readonly change: number;
  readonly joined: readonly number[];
}

/** If an add-on is edited repeatedly without being applied, only its first change and this many of its latest are stored. */
const MAX_JOINED = 20;
const NOTHING: ChangesState = { removed: [], unapplied: [] };

/**
 * Numbers the changes of a source, so that a removal waits only for the objects that changed together with it. Only the
 * unfinished parts of earlier changes are remembered; everything else belongs to the current change.
 */
export class Changes {
  readonly #inventory: Inventory;
  #current = 0;
  #begun: ChangesState | undefined;
  #earlier: ReadonlyMap<string, Earlier> = new Map();
  #byAddon: ReadonlyMap<string | undefined, readonly number[]> = new Map();
  /** By key: the changes that removed an object before a rollback restored it. They apply again after the rollback ends. */
  #restored: Map<string, readonly number[]> = new Map();
  #policies: RemovalPolicies | undefined;
  /** The change numbers of package versions that the current change replaced before they were applied. */
  #replaced: readonly number[] = [];

  constructor(inventory: Inventory) {
    this.#inventory = inventory;
  }

  /** Starts a new change. `state` is how the previous one ended, in this process or another. */
  begin(state: ChangesState | undefined): void {
    const { removed, unapplied, joined } = state ?? NOTHING;
    const byKey = new Map<string, number[]>();
    for (const [change, keys] of removed.toSorted(([a], [b]) => b - a))
      for (const key of keys) byKey.set(key, [...(byKey.get(key) ?? []), change]);
    this.#inventory.setChanges(byKey);
    this.#restored = byKey;
    const removing = removed.map(([change]) => change);
    const [earlier, byAddon] = [new Map<string, Earlier>(), new Map<string | undefined, readonly number[]>()];
    for (const [at, [key, digest, change]] of unapplied.entries()) {
      // Earlier releases did not store `joined`. In them, an unapplied version delayed every removal up to its own change.
      const [addon, changes] = joined?.[at] ?? ["", [change, ...removing.filter((each) => each < change)]];
      earlier.set(key, { digest, change, addon: addon || undefined, joined: changes });
      if (addon !== "") byAddon.set(addon, union(byAddon.get(addon) ?? [], changes));
    }
    [this.#begun, this.#earlier, this.#byAddon] = [state, earlier, byAddon];
    const numbers = [...removing, ...unapplied.map(([, , change]) => change), ...[...byAddon.values()].flat()];
    this.#current = numbers.reduce((a, b) => Math.max(a, b), 0) + 1;
    this.takeInputs(this.#policies);
  }

  /**
   * Records which packages have changed again before their earlier version was applied. An object that moved into the
   * earlier version may now have moved to another add-on. So everything that changes together with such a package also
   * counts as part of the earlier change.
   */
  takeInputs(policies: RemovalPolicies | undefined): void {
    this.#policies = policies;
    const isReplaced = ([key, { addon, digest }]: readonly [string, Earlier]): boolean =>
      key === packageKey(addon ?? "") && policies?.of(addon).input !== digest;
    const replaced = policies === undefined || policies.isSuspended ? [] : [...this.#earlier].filter(isReplaced);
    this.#replaced = replaced.flatMap(([, { joined }]) => joined);
  }

  /**
   * The change numbers for an object that is removed now. They include its package's unapplied earlier changes, because a
   * package drops objects only after those are applied.
   */
  ofRemoval(ofPackage?: string, key = ""): readonly number[] {
    const earlier = this.#earlier.get(packageKey(ofPackage ?? ""))?.joined ?? [];
    return union([this.#current, ...earlier], this.#restored.get(key) ?? []);
  }

  /** The objects that a rollback has brought back. */
  get restored(): readonly string[] {
    return [...this.#restored.keys()];
  }

  /**
   * Switches to a new desired set. `advance` must pass the set to the inventory. `isRestored` returns whether an object
   * comes from a pinned revision.
   */
  follow(removed: readonly string[], isRestored: (key: string) => boolean, advance: () => void): void {
    const restored = [...removed, ...this.restored]
      .filter(isRestored)
      .map((key) => [key, this.thatRemoved(key)] as const);
    advance();
    this.#restored = new Map(restored);
  }

  /** The changes that removed an object, newest first. */
  thatRemoved(key: string): readonly number[] {
    const { changes } = this.#inventory.of(key);
    return changes.length > 0 ? changes : (this.#restored.get(key) ?? [this.#current]);
  }

  /** The change that introduced this version. */
  thatBrought(version: Version): number {
    return this.#earlierOf(version)?.change ?? this.#current;
  }

  /**
   * The numbers of the changes that remain incomplete until this version is applied. A failed attempt to fix an add-on does
   * not complete the earlier changes.
   */
  joinedBy(version: Version): readonly number[] {
    const earlier = this.#earlierOf(version);
    if (earlier !== undefined) return earlier.joined;
    const known = this.#earlier.get(version.key);
    return union(
      [this.#current, ...this.#replaced],
      [...(known?.joined ?? []), ...(this.#byAddon.get(version.addon) ?? [])],
    );
  }

  /** The entry that an earlier change stored for this version, or for the package input that the version was rendered from. */
  #earlierOf({ key, digest, addon = "" }: Version): Earlier | undefined {
    const [known, ofPackage] = [this.#earlier.get(key), this.#earlier.get(packageKey(addon))];
    if (known?.digest === digest) return known;
    return ofPackage && this.#policies?.of(addon).input === ofPackage.digest ? ofPackage : undefined;
  }

  /** The versions that earlier changes had not applied when this one began. */
  get earlier(): ReadonlyMap<string, Omit<Version, "key">> {
    return this.#earlier;
  }

  /**
   * The state to store; undefined if nothing is unfinished. Equal situations give equal states. `isOpen` means that
   * more edits may join the current change. Its removals are then not stored yet, so that after a restart they still
   * wait for those edits.
   */
  state(removed: readonly string[], unapplied: readonly Version[], isOpen = false): ChangesState | undefined {
    if (removed.length + unapplied.length === 0) return undefined;
    const groups = new Map<number, string[]>();
    for (const key of [...new Set([...removed, ...(unapplied.length > 0 ? this.restored : [])])].sort())
      for (const change of this.thatRemoved(key))
        if (groups.get(change)?.push(key) === undefined) groups.set(change, [key]);
    if (isOpen && groups.has(this.#current)) return this.#begun;
    const sorted = unapplied.toSorted((a, b) => compareText(a.key, b.key));
    return {
      removed: [...groups].sort(([a], [b]) => b - a),
      unapplied: sorted.map((each) => [each.key, each.digest, this.thatBrought(each)]),
      ...(sorted.length > 0 && { joined: sorted.map((each) => [each.addon ?? "", this.joinedBy(each)]) }),
    };
  }
}

/** The key under which a package as a whole is stored. */
export function packageKey(name: string): string {
  return `package ${name}`;
}

function union(a: readonly number[], b: readonly number[]): readonly number[] {
  const all = [...new Set([...a, ...b])].sort((x, y) => y - x);
  return all.length <= 2 * MAX_JOINED ? all : [...all.slice(0, MAX_JOINED), ...all.slice(-MAX_JOINED)];
}
