// Keeps an add-on's healthy version when the add-on is renamed, even during an upgrade.
import type { DesiredSet, Engine } from "../../../engine/index.ts";
import { isKeelsonError } from "../../../errors/index.ts";
import { addonOfEntry, type Members, type RevisionStore } from "../../../history/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import type { Digest } from "../../../object/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import type { Control } from "../state/control.ts";
import type { HealthyVersion } from "../state/saved-state.ts";
import { digestsOf } from "../versions/digests.ts";
import { successorsOf } from "../versions/successors.ts";
import { rowsByAddon } from "./addon-rows.ts";

/** The dependencies of {@link Renames}. */
export interface RenamesPorts {
  readonly engine: Pick<Engine, "objects" | "desired">;
  readonly store: Pick<RevisionStore, "members">;
  readonly healthy: Map<string, HealthyVersion>;
  /** The number of the revision that records a desired set; undefined until that revision is stored. */
  readonly revisionOf: (desired: DesiredSet) => number | undefined;
}

const MAX_FORMER_NAMES = 5;

/** When an add-on is renamed, transfers the record of its last healthy version to the new name. */
export class Renames {
  readonly #ports: RenamesPorts;
  readonly #versionOf: (addon: string) => Digest | undefined;
  /** The desired set that `followUpgraded` has already checked, so that it does not read the revisions again. */
  #read: DesiredSet | undefined;

  constructor(ports: RenamesPorts, versionOf: (addon: string) => Digest | undefined) {
    this.#ports = ports;
    this.#versionOf = versionOf;
  }

  /** Call this when the healthy versions have been replaced. */
  reset(): void {
    this.#read = undefined;
  }

  /**
   * Finds an add-on that has just left the desired set, and that `addon` may be the former or the new name of. Undefined
   * once {@link followUpgraded} has checked that set.
   */
  uncheckedFor(addon: string | undefined): string | undefined {
    const { engine, healthy } = this.#ports;
    if (this.#read === engine.desired) return undefined;
    const names = addon !== undefined && healthy.has(addon) ? [addon] : [...healthy.keys()];
    return names.find((name) => this.#versionOf(name) === undefined);
  }

  /**
   * Handles an add-on that was renamed but not changed: copies its healthy version to the new name, as soon as a stored
   * revision contains that name.
   */
  followUnchanged(rows: ReadonlyMap<string, unknown>): void {
    const { engine, healthy, revisionOf } = this.#ports;
    const [revision, ended] = [revisionOf(engine.desired), [...healthy].filter(([addon]) => !rows.has(addon))];
    if (revision === undefined || ended.length === 0) return;
    for (const addon of [...rows.keys()].filter((name) => !healthy.has(name))) {
      const former = ended.find(([, { version }]) => version === this.#versionOf(addon));
      if (former !== undefined) healthy.set(addon, { ...renamed(...former), revision, storedAs: undefined });
    }
  }

  /**
   * Treats a new add-on as the upgrade of a removed add-on if it is that add-on's successor (see `successorsOf`). Reads
   * revisions only if add-ons were both added and removed.
   */
  async followUpgraded(signal: AbortSignal): Promise<void> {
    const { engine, store, healthy } = this.#ports;
    const { desired } = engine;
    if (this.#read === desired) return;
    const rows = rowsByAddon(engine);
    for (const [name, version] of [...healthy].filter(([addon]) => !rows.has(addon))) {
      // The add-on `name` is gone. Find the add-ons that could be `name` after a rename. Include add-ons that have an older
      // healthy version of their own: the same rename may have happened before and been undone by a rollback.
      const added = [...rows.keys()].filter((addon) => (healthy.get(addon)?.revision ?? 0) < version.revision);
      if (added.length === 0) continue;
      const members = await store.members(version.revision, signal).catch(ifMissing);
      const storedAs = version.storedAs ?? name;
      const addon = successorsIn(desired, members, storedAs).find((each) => added.includes(each));
      if (addon !== undefined) healthy.set(addon, { ...renamed(name, version), storedAs });
    }
    this.#read = desired;
  }
}

/**
 * Detects that an add-on was renamed after an automatic rollback, so that the rejected version stays blocked under the new
 * name. If a new add-on matches the rejected version of a removed add-on, copies the removed add-on's entry in `healthy` to
 * the new name. Call this before choosing the active versions, so that the rejected version is never applied.
 */
export function followRejected(
  healthy: Map<string, HealthyVersion>,
  { rejected = new Map() }: Pick<Control, "rejected">,
  directory: AddonSnapshot,
): void {
  const { declared } = directory.addons.input;
  for (const [name, { barred = [] }] of rejected) {
    const version = barred.length === 0 ? undefined : healthy.get(name);
    if (version === undefined || declared.some(({ manifest }) => addonOf(manifest) === name)) continue;
    const added = [...new Set(declared.map(({ manifest }) => addonOf(manifest)))].filter((each) => !healthy.has(each));
    const addon = added.find((each) => barred.includes(digestsOf(each, directory)?.input ?? ""));
    if (addon !== undefined) healthy.set(addon, { ...renamed(name, version), storedAs: version.storedAs ?? name });
  }
}

function renamed(name: string, version: HealthyVersion): HealthyVersion {
  const formerNames = [name, ...(version.formerNames ?? [])].slice(0, MAX_FORMER_NAMES);
  return { ...version, previous: undefined, formerNames };
}

/** The add-ons in `desired` that may be `former` after a rename. `members` are the objects of a revision with `former`. */
function successorsIn({ objects }: DesiredSet, members: Members, former: string): readonly string[] {
  const owners = new Map([...members].map(([key, entry]) => [key, addonOfEntry(entry)]));
  const [source, names] = [[...objects.values()], [...owners.values()]];
  const moved = source.filter(({ key }) => owners.get(key) === former);
  // `former` itself may be the new name, because a rollback restores it.
  const others = names.filter((name) => name !== former);
  return successorsOf({ size: names.length - others.length, moved, others: new Set(others) }, { source });
}

function ifMissing(error: unknown): Members {
  if (!isKeelsonError(error, "NotFound", "Unreadable", "Forbidden")) throw error;
  return new Map();
}
