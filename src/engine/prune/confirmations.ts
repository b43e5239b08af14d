import { isData, type Kept, objectToRemove, type Removal } from "../step.ts";
import { type Finding, idOf, reasonIdOf } from "./finding.ts";
import type { Inventory } from "./inventory.ts";
import type { Confirmed } from "./removals.ts";

/** Maps an object's uid to the ids of the findings (reasons not to delete) that the user was shown. */
export type ShownReasons = ReadonlyMap<string, readonly string[]>;

/** The confirmed findings as JSON. Each entry has a list of finding ids, and the uids for which that list was confirmed. */
export type ConfirmedFindings = readonly (readonly [findings: readonly string[], uids: readonly string[]])[];

/**
 * A wildcard finding id for confirmations that an earlier Keelson release stored. It covers all findings except those with
 * `isExact`.
 */
const ANY = "*";

/**
 * The confirmed deletions that are still pending. A confirmation overrides only the findings that the user was shown for
 * that object.
 */
export class Confirmations implements Confirmed {
  /**
   * The confirmed finding ids, keyed by object uid or by the digest of a `HeldChange`. The value is undefined if an earlier
   * Keelson release stored the confirmation without findings.
   */
  readonly #findings: Map<string, ReadonlySet<string> | undefined> = new Map();

  readonly #inventory: Inventory;

  constructor(inventory: Inventory, uids: readonly string[] = [], findings: ConfirmedFindings = []) {
    this.#inventory = inventory;
    const known = new Map(findings.flatMap(([ids, of]) => of.map((uid) => [uid, new Set(ids)] as const)));
    for (const uid of uids) this.#findings.set(uid, known.get(uid));
  }

  get size(): number {
    return this.#findings.size;
  }

  has(uid: string): boolean {
    return this.#findings.has(uid);
  }

  covers(uid: string, finding: Finding): boolean {
    if (!this.#findings.has(uid)) return false;
    const ids = this.#findings.get(uid);
    return ids?.has(idOf(finding)) === true || (ids?.has(ANY) !== false && finding.isExact !== true);
  }

  /**
   * Confirms deletions by object uid, and each `HeldChange` by digest. All other held prunes stay held. If `shown` has no
   * entry for an object, all its current findings are confirmed, because earlier Keelson releases send no findings. `judge`
   * runs the prune rules.
   */
  confirm(given: Iterable<string>, shown: ShownReasons, judge: () => ReadonlyMap<string, Removal>): void {
    const uids = new Set(given);
    const held = [...judge().values()].filter((each) => each.kind === "kept");
    const listed = held.filter(({ live }) => uids.has(live.uid));
    const keys = new Set(listed.map(({ live }) => live.key));
    for (const uid of uids) this.#add(uid, []);
    for (const each of listed) this.#add(each.live.uid, shown.get(each.live.uid) ?? reasonsOf(each, keys));
    const others = held.filter(({ live }) => !this.has(live.uid));
    const packages = new Set(listed.flatMap(({ live }) => live.package ?? []));
    // If a package's deletion is confirmed, mark its unconfirmed data objects (such as volumes) as removed. They then count
    // as leftovers, and do not delay the package's delete hooks.
    for (const { live } of others.filter(isData))
      if (packages.has(live.package ?? "")) this.#inventory.note(live.key, { isRemoved: true });
    const after = judge();
    for (const { live } of others)
      if (objectToRemove(after.get(live.key)) !== undefined)
        this.#inventory.note(live.key, { needsConfirmation: true });
  }

  delete(uid: string): void {
    this.#findings.delete(uid);
  }

  /** The state that must survive a restart. It is sorted, so that the same confirmations always give the same state. */
  state(isKept: (uid: string) => boolean): { confirmed: readonly string[]; confirmedFindings?: ConfirmedFindings } {
    const confirmed = [...this.#findings.keys()].filter(isKept).sort();
    const groups = new Map<string, readonly [string[], string[]]>();
    for (const uid of confirmed) {
      const ids = this.#findings.get(uid);
      if (ids === undefined) continue;
      const sorted = [...ids].sort();
      const group = groups.get(sorted.join("\n")) ?? [sorted, []];
      groups.set(sorted.join("\n"), group);
      group[1].push(uid);
    }
    return { confirmed, ...(groups.size > 0 && { confirmedFindings: [...groups.values()] }) };
  }

  /** Adds to the findings that were already confirmed for an object. */
  #add(uid: string, ids: readonly string[]): void {
    const before = this.#findings.get(uid) ?? (this.has(uid) ? [ANY] : []);
    this.#findings.set(uid, new Set([...before, ...ids]));
  }
}

/**
 * The ids of the findings that a user is shown for an object. Omits findings caused by another object in `listed`, because
 * that object is deleted too.
 */
function reasonsOf({ findings = [] }: Kept, listed: ReadonlySet<string>): readonly string[] {
  return findings.flatMap((each) => (listed.has(each.about ?? "") ? [] : (reasonIdOf(each) ?? [])));
}
