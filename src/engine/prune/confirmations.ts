import { isData, type Kept, objectToRemove, type Removal } from "../step.ts";
import { type Finding, idOf, reasonIdOf } from "./finding.ts";
import type { Confirmed } from "./removals.ts";
import type { RemovalVerdicts } from "./verdicts.ts";

/** Maps an object's uid to the ids of the findings (reasons not to delete) that the user was shown. */
export type ShownReasons = ReadonlyMap<string, readonly string[]>;

/**
 * The JSON form of the confirmed findings (reasons not to delete). Each entry pairs a list of finding ids with the uids of
 * the objects for which the user confirmed that list.
 */
export type ConfirmedFindings = readonly (readonly [findings: readonly string[], uids: readonly string[]])[];

/**
 * A wildcard that matches every finding (reason not to delete) except those with `isExact`. Used for confirmations that an
 * earlier Keelson version stored without finding ids.
 */
const ANY = "*";

/**
 * The pending deletions that a user has confirmed. Before confirming, the user sees the reasons not to delete each object.
 * The confirmation overrides only those reasons.
 */
export class Confirmations implements Confirmed {
  /**
   * The ids of the findings (reasons not to delete) that the user confirmed. The key is an object's uid, or the digest of a
   * change that is blocked because it would lose stored values. The value is undefined if an earlier Keelson version stored
   * the confirmation without ids.
   */
  readonly #findings: Map<string, ReadonlySet<string> | undefined> = new Map();

  readonly #verdicts: Pick<RemovalVerdicts, "note">;

  constructor(verdicts: Pick<RemovalVerdicts, "note">, uids: readonly string[] = [], findings: ConfirmedFindings = []) {
    this.#verdicts = verdicts;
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
   * Records a user's confirmation. Prunes that it does not list stay blocked.
   * - `given`: the uids of objects to delete, and the digests of changes that are blocked because they would lose stored
   *   values.
   * - `shown`: the reasons not to delete each object that the user saw. Earlier Keelson versions do not send them, so if an
   *   object has no entry, all its current reasons are overridden.
   * - `judge`: runs the prune rules.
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
    // A user may confirm deleting a package but not its data objects, such as volumes. Mark those objects as removed, so
    // that they do not delay the package's delete hooks. They stay in the cluster and are listed in the status.
    for (const { live } of others.filter(isData))
      if (packages.has(live.package ?? "")) this.#verdicts.note(live.key, { isRemoved: true });
    const after = judge();
    for (const { live } of others)
      if (objectToRemove(after.get(live.key)) !== undefined) this.#verdicts.note(live.key, { needsConfirmation: true });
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

  /** Adds `ids` to the findings (reasons not to delete) that the user has already confirmed for an object. */
  #add(uid: string, ids: readonly string[]): void {
    const before = this.#findings.get(uid) ?? (this.has(uid) ? [ANY] : []);
    this.#findings.set(uid, new Set([...before, ...ids]));
  }
}

/**
 * The ids of the reasons not to delete an object, as shown to a user. Omits reasons caused by another object in `listed`,
 * because that object is deleted too.
 */
function reasonsOf({ findings = [] }: Kept, listed: ReadonlySet<string>): readonly string[] {
  return findings.flatMap((each) => (listed.has(each.about ?? "") ? [] : (reasonIdOf(each) ?? [])));
}
