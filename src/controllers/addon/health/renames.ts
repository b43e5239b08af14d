// Keeps an add-on's healthy version when the add-on is renamed, even during an upgrade.
import { withTimeout } from "../../../async/index.ts";
import type { DesiredObject, DesiredSet, Engine } from "../../../engine/index.ts";
import { isKeelsonError } from "../../../errors/index.ts";
import {
  addonOfEntry,
  byContribution,
  type Contribution,
  isEdited,
  type Members,
  type RevisionStore,
} from "../../../history/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import { haveSameItems } from "../../../object/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import type { HealthyVersion } from "../state/saved-state.ts";
import { keysOf, type Objects } from "../versions/coverage.ts";
import type { Decisions } from "../versions/decide.ts";
import { plainAddonsWith } from "../versions/digests.ts";
import type { AddonRecords } from "../versions/records.ts";
import { runsPods, successorsOf } from "../versions/successors.ts";
import type { UpgradeFacts } from "./upgrade-facts.ts";

/** The dependencies of {@link Renames}. */
export interface RenamesPorts {
  readonly engine: Pick<Engine, "desired">;
  readonly store: Pick<RevisionStore, "list" | "members">;
  readonly healthy: Map<string, HealthyVersion>;
  readonly records: Pick<AddonRecords, "verdicts" | "control">;
  readonly signal: AbortSignal;
}

/** The objects among which a renamed add-on is searched. */
interface Successors {
  readonly objects: readonly Pick<DesiredObject, "key" | "manifest">[];
  /** Whether an add-on has none of the `objects`. */
  readonly isGone: (addon: string) => boolean;
}

/** A removed add-on `name`, its healthy version, and its successor `addon`. */
interface Rename extends Contribution {
  readonly name: string;
  readonly version: HealthyVersion;
  readonly addon: string;
}

type Facts = Pick<UpgradeFacts, "isGone">;

const SEARCH_WITHIN_MS = 5_000;

/** When an add-on is renamed, transfers the record of its last healthy version to the new name. */
export class Renames {
  readonly #ports: RenamesPorts;
  readonly #facts: Facts;
  /** The desired set that `followUpgraded` has already checked, so that it does not read the revisions again. */
  #read: DesiredSet | undefined;
  /** The last search of {@link followRejected}, and what it depends on. `running` is unset once it has finished. */
  #search: { readonly inputs: readonly unknown[]; running?: Promise<void> | undefined } | undefined;

  constructor(ports: RenamesPorts, facts: Facts) {
    this.#ports = ports;
    this.#facts = facts;
  }

  /** Call this when the healthy versions have been replaced. */
  reset(): void {
    [this.#read, this.#search] = [undefined, undefined];
  }

  /**
   * Finds an add-on that has just left the desired set, and that `addon` may be the former or the new name of. Undefined
   * once {@link followUpgraded} has checked that set.
   */
  uncheckedFor(addon: string | undefined): string | undefined {
    const { engine, healthy } = this.#ports;
    if (this.#read === engine.desired) return undefined;
    const names = addon !== undefined && healthy.has(addon) ? [addon] : [...healthy.keys()];
    return names.find((name) => this.#facts.isGone(name));
  }

  /** Searches the engine's desired set for renamed add-ons, once per set. */
  async followUpgraded(signal: AbortSignal): Promise<void> {
    const { desired } = this.#ports.engine;
    if (this.#read === desired) return;
    await this.#follow(
      { objects: [...desired.objects.values()], isGone: (addon) => this.#facts.isGone(addon) },
      signal,
    );
    this.#read = desired;
  }

  /**
   * Searches the source for renamed add-ons if it has a blocked version, before anything is applied. That version can be
   * refused only if the add-on has a healthy version to run instead. Returns undefined if there is nothing to wait for.
   */
  followRejected(directory: AddonSnapshot, decisions: Decisions, objects: Objects): Promise<void> | undefined {
    const { records, healthy, signal } = this.#ports;
    const blocked = plainAddonsWith(records.verdicts.rejected, objects.source);
    if (blocked.length === 0) return undefined;
    const declared = new Set(objects.source.map(({ manifest }) => addonOf(manifest)));
    const isGone = (addon: string): boolean => !declared.has(addon) && decisions.of(addon).version.kind === "source";
    const inputs = [directory, ...blocked, ...[...healthy.keys()].filter(isGone)];
    if (this.#search !== undefined && haveSameItems(inputs, this.#search.inputs)) return this.#search.running;
    const keyed = objects.source.flatMap((each) => keysOf(each, objects).map((key) => ({ ...each, key })));
    this.#search = { inputs };
    const search = this.#search;
    // Unreadable revisions must not delay other add-ons. `followUpgraded` tries again, and reports the error.
    search.running = this.#follow({ objects: keyed, isGone }, withTimeout(signal, SEARCH_WITHIN_MS))
      .catch(() => {})
      .then(() => {
        this.#followLists(objects.source, isGone);
        search.running = undefined;
      });
    return search.running;
  }

  /**
   * Treats an add-on as renamed if it has exactly a version that was rejected under a removed add-on's name. That version may
   * have too few of the healthy version's objects to count as its successor.
   */
  #followLists(source: Objects["source"], isGone: Successors["isGone"]): void {
    const { records, healthy } = this.#ports;
    for (const [name, { barred = [] }] of records.control.rejected ?? []) {
      const version = healthy.get(name);
      if (version === undefined || !isGone(name)) continue;
      for (const addon of plainAddonsWith(barred, source))
        if (!healthy.has(addon)) healthy.set(addon, inherited(name, version));
    }
  }

  /**
   * Treats a new add-on as the upgrade of a removed add-on if it is that add-on's successor (see `successorsOf`). Reads
   * revisions only if add-ons were both added and removed.
   */
  async #follow({ objects, isGone }: Successors, signal: AbortSignal): Promise<void> {
    const { healthy } = this.#ports;
    // An add-on with an older healthy version of its own can still be a new name: the same rename may have happened before
    // and been undone by a rollback.
    const mayInherit = (addon: string, { revision }: HealthyVersion): boolean =>
      (healthy.get(addon)?.revision ?? 0) < revision;
    const found: Rename[] = [];
    for (const [name, version] of [...healthy].filter(([addon]) => isGone(addon))) {
      if (!objects.some(({ manifest }) => mayInherit(addonOf(manifest), version))) continue;
      const successors = await this.#successorsOf(name, version, { objects, signal });
      const successor = successors.find(({ addon }) => mayInherit(addon, version));
      if (successor !== undefined) found.push({ name, version, ...successor });
    }
    for (const { name, addon, version } of found.sort(byContribution).reverse())
      healthy.set(addon, inherited(name, version));
  }

  /** Finds the add-ons that may be upgrades of the removed add-on `name`. */
  async #successorsOf(
    name: string,
    { revision, storedAs = name }: HealthyVersion,
    { objects: all, signal }: Pick<Successors, "objects"> & { readonly signal: AbortSignal },
  ): Promise<readonly Omit<Rename, "name" | "version">[]> {
    const { store } = this.#ports;
    const membersIn = async (number: number): Promise<Members> =>
      (await store.members(number, signal).catch(ifMissing)) ?? new Map();
    const members = await membersIn(revision);
    const owners = ownersOf(members);
    const moved = all.filter(({ key }) => owners.get(key) === storedAs);
    // Also exclude the add-ons in the last revision before the objects moved. They already ran, and a rollback under the
    // former name would delete their own objects.
    const others = new Set(owners.values());
    const revisions = (moved.length === 0 ? undefined : await store.list(signal).catch(ifMissing)) ?? [];
    for (const { revision: later } of revisions.filter((each) => each.revision > revision).toReversed()) {
      const last = ownersOf(await membersIn(later));
      if (!moved.some(({ key }) => last.get(key) === name)) continue;
      for (const addon of last.values()) others.add(addon);
      break;
    }
    // The name in the revision may be the new name, because a rollback restores it.
    others.delete(storedAs);
    const size = [...owners.values()].filter((addon) => addon === storedAs).length;
    // Workloads alone count only if the add-on was neither split nor merged. A rollback would otherwise restore some
    // workloads, and delete the new objects of the others.
    const workloads = all.filter(({ key, manifest }) => owners.has(key) && runsPods(manifest));
    const hasSameWorkloads = (addon: string): boolean =>
      workloads.every(({ key, manifest }) => (owners.get(key) === storedAs) === (addonOf(manifest) === addon));
    return successorsOf({ size, moved: moved.map(({ manifest }) => manifest), others })
      .map((addon) => {
        const own = moved.filter(({ manifest }) => addonOf(manifest) === addon);
        const edited = own.filter(({ key, manifest }) => isEdited(members.get(key), manifest));
        return { addon, objects: own.length, edited: edited.map(({ key }) => key) };
      })
      .filter(({ addon, objects }) => 2 * objects > size || hasSameWorkloads(addon));
  }
}

function ownersOf(members: Members): ReadonlyMap<string, string> {
  return new Map([...members].map(([key, entry]) => [key, addonOfEntry(entry)]));
}

function inherited(name: string, version: HealthyVersion): HealthyVersion {
  return { ...version, previous: undefined, storedAs: version.storedAs ?? name };
}

function ifMissing(error: unknown): undefined {
  if (!isKeelsonError(error, "NotFound", "Unreadable", "Forbidden")) throw error;
}
