import type { Digest } from "../../object/index.ts";
import { compareText } from "../../object/index.ts";

/** The part of {@link Changes} that survives a restart. JSON. */
export interface ChangesState {
  /** Keys of removed objects, by the change that removed them. */
  readonly removed: readonly (readonly [change: number, keys: readonly string[]])[];
  readonly unapplied: readonly (readonly [key: string, digest: Digest, change: number])[];
}

/** What earlier changes have left to do. */
export interface Unfinished {
  /** Keys of objects that are live and not desired. */
  readonly removed: readonly string[];
  /** Objects and packages that are not applied yet. */
  readonly unapplied: readonly { readonly key: string; readonly digest: Digest }[];
}

/**
 * Numbers the changes of a source, so that a removal can wait for what came with it and ignore older failures. Only what an
 * earlier change left unfinished is remembered: everything else belongs to the current change.
 */
export class Changes {
  #current = 0;
  #removed: ReadonlyMap<string, number> = new Map();
  #unapplied: ReadonlyMap<string, { readonly digest: Digest; readonly change: number }> = new Map();

  /** Starts a new change. `state` is how the previous one ended, in this process or another. */
  begin({ removed, unapplied }: ChangesState = { removed: [], unapplied: [] }): void {
    this.#removed = new Map(removed.flatMap(([change, keys]) => keys.map((key) => [key, change] as const)));
    this.#unapplied = new Map(unapplied.map(([key, digest, change]) => [key, { digest, change }]));
    const numbers = [...removed.map(([change]) => change), ...unapplied.map(([, , change]) => change)];
    this.#current = numbers.reduce((a, b) => Math.max(a, b), 0) + 1;
  }

  /** The change that removed an object. */
  thatRemoved(key: string): number {
    return this.#removed.get(key) ?? this.#current;
  }

  /** The change that brought this version of an object or package. */
  thatBrought(key: string, digest: Digest): number {
    const known = this.#unapplied.get(key);
    return known?.digest === digest ? known.change : this.#current;
  }

  /** What earlier changes had not applied when this one began. */
  get earlier(): ReadonlyMap<string, { readonly digest: Digest; readonly change: number }> {
    return this.#unapplied;
  }

  /** Equal situations have equal states; undefined if nothing is unfinished. */
  state({ removed, unapplied }: Unfinished): ChangesState | undefined {
    if (removed.length + unapplied.length === 0) return undefined;
    const groups = new Map<number, string[]>();
    for (const key of removed.toSorted()) {
      const change = this.thatRemoved(key);
      const group = groups.get(change) ?? [];
      if (group.push(key) === 1) groups.set(change, group);
    }
    const sorted = unapplied.toSorted((a, b) => compareText(a.key, b.key));
    return {
      removed: [...groups],
      unapplied: sorted.map(({ key, digest }) => [key, digest, this.thatBrought(key, digest)]),
    };
  }
}
