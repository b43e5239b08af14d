// What automatic rollback reads from an add-on's history. Pure.
import { type Addon, type Entry, isInstalled, type Manifests, type Member, originOfTrial } from "../../decide/index.ts";

/** How the active version relates to the last healthy version before it, or on trial to the one that the other nodes run. */
export interface Lineage {
  readonly active: Entry;
  /** Undefined if there is no such version. */
  readonly fallback: Entry | undefined;
  /** A rollback to `fallback` would change an object. */
  readonly isDifferent: boolean;
  /**
   * A later rollback to the active version would restore an object. If the version has only CRDs and EnsureExists
   * objects, such a rollback would just delete what later versions have added.
   */
  readonly isRestorable: boolean;
}

const LINEAGES = new WeakMap<readonly Entry[], Lineage>();

/** Undefined if the add-on has no version yet. */
export function lineageOf(addon: Addon | undefined): Lineage | undefined {
  const active = addon?.history.at(-1);
  if (addon === undefined || active === undefined) return undefined;
  const fallbackIn = active.version.isStaged === true ? originOfTrial : lastHealthyIn;
  const lineage = LINEAGES.get(addon.history) ?? compare(active, fallbackIn(addon.history.slice(0, -1)));
  LINEAGES.set(addon.history, lineage);
  return lineage;
}

/** The last healthy version among these entries. */
export function lastHealthyIn(history: readonly Entry[] = []): Entry | undefined {
  const entry = history.findLast(({ wasHealthy }) => wasHealthy);
  return entry !== undefined && isInstalled(entry.version) ? entry : undefined;
}

/** The last revision of the set in which an earlier entry was active. */
export function lastRevisionOf({ revision, until = revision + 1 }: Entry): number {
  return until - 1;
}

function compare(active: Entry, fallback: Entry | undefined): Lineage {
  const now = active.version.manifests;
  const before = (fallback ?? active).version.manifests;
  return {
    active,
    fallback,
    isDifferent: [...changedIn(now, before), ...changedIn(before, now)].some(isRestored),
    isRestorable: [...now.members.values()].some(isRestored),
  };
}

function changedIn({ members }: Manifests, other: Manifests): readonly Member[] {
  return [...members].flatMap(([key, member]) => (other.members.get(key)?.digest === member.digest ? [] : member));
}

function isRestored({ role, isEnsureExists }: Member): boolean {
  return role !== "crd" && isEnsureExists !== true;
}
