// Keeps an add-on's healthy version when the add-on is renamed, even during an upgrade.
import type { DesiredSet, Engine } from "../../../engine/index.ts";
import { isKeelsonError } from "../../../errors/index.ts";
import { addonOfEntry, type RevisionStore } from "../../../history/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import type { Control, Rejections } from "../state/control.ts";
import type { HealthyVersion } from "../state/saved-state.ts";
import { plainInputsOf } from "../versions/digests.ts";
import { runsPods, successorsOf } from "../versions/successors.ts";
import { rowsByAddon } from "./addon-rows.ts";
import type { UpgradeFacts } from "./upgrade-facts.ts";

/** The dependencies of {@link Renames}. */
export interface RenamesPorts {
  readonly engine: Pick<Engine, "objects" | "desired">;
  readonly store: Pick<RevisionStore, "list" | "members">;
  readonly healthy: Map<string, HealthyVersion>;
  /** The number of the revision that records a desired set; undefined until that revision is stored. */
  readonly revisionOf: (desired: DesiredSet) => number | undefined;
}

/** A removed add-on `name`, its healthy version, and the number of its objects that its successor `addon` has. */
interface Rename {
  readonly name: string;
  readonly version: HealthyVersion;
  readonly addon: string;
  readonly objects: number;
}

type Facts = Pick<UpgradeFacts, "versionOf" | "isGone">;

const MAX_FORMER_NAMES = 5;

/** When an add-on is renamed, transfers the record of its last healthy version to the new name. */
export class Renames {
  readonly #ports: RenamesPorts;
  readonly #facts: Facts;
  /** The desired set that `followUpgraded` has already checked, so that it does not read the revisions again. */
  #read: DesiredSet | undefined;

  constructor(ports: RenamesPorts, facts: Facts) {
    this.#ports = ports;
    this.#facts = facts;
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
    return names.find((name) => this.#facts.isGone(name));
  }

  /**
   * Handles an add-on that was renamed but not changed: copies its healthy version to the new name, as soon as a stored
   * revision contains that name.
   */
  followUnchanged(rows: ReadonlyMap<string, unknown>): void {
    const { engine, healthy, revisionOf } = this.#ports;
    const [revision, ended] = [revisionOf(engine.desired), [...healthy].filter(([addon]) => this.#facts.isGone(addon))];
    if (revision === undefined || ended.length === 0) return;
    for (const addon of [...rows.keys()].filter((name) => !healthy.has(name))) {
      const former = ended.find(([, { version }]) => version === this.#facts.versionOf(addon));
      if (former !== undefined) healthy.set(addon, { ...renamed(...former), revision, storedAs: undefined });
    }
  }

  /**
   * Treats a new add-on as the upgrade of a removed add-on if it is that add-on's successor (see `successorsOf`). Reads
   * revisions only if add-ons were both added and removed.
   */
  async followUpgraded(signal: AbortSignal): Promise<void> {
    const { engine, healthy } = this.#ports;
    const { desired } = engine;
    if (this.#read === desired) return;
    const rows = rowsByAddon(engine);
    // An add-on with an older healthy version of its own can still be a new name: the same rename may have happened before
    // and been undone by a rollback.
    const mayInherit = (addon: string, { revision }: HealthyVersion): boolean =>
      (healthy.get(addon)?.revision ?? 0) < revision;
    const found: Rename[] = [];
    for (const [name, version] of [...healthy].filter(([addon]) => this.#facts.isGone(addon))) {
      if (![...rows.keys()].some((addon) => mayInherit(addon, version))) continue;
      const successors = await this.#successorsOf(name, version, { desired, signal });
      const successor = successors.find(({ addon }) => mayInherit(addon, version));
      if (successor !== undefined) found.push({ name, version, ...successor });
    }
    // If several add-ons were merged, the new one is the upgrade of the one that gave it the most objects.
    for (const { name, addon, version } of found.sort((a, b) => a.objects - b.objects))
      healthy.set(addon, { ...renamed(name, version), storedAs: version.storedAs ?? name });
    this.#read = desired;
  }

  /** Finds the add-ons in the desired set that may be upgrades of the removed add-on `name`. */
  async #successorsOf(
    name: string,
    { revision, storedAs = name }: HealthyVersion,
    { desired, signal }: { readonly desired: DesiredSet; readonly signal: AbortSignal },
  ): Promise<readonly Pick<Rename, "addon" | "objects">[]> {
    const { store } = this.#ports;
    const ownersIn = async (number: number): Promise<ReadonlyMap<string, string>> => {
      const members = (await store.members(number, signal).catch(ifMissing)) ?? [];
      return new Map([...members].map(([key, entry]) => [key, addonOfEntry(entry)]));
    };
    const owners = await ownersIn(revision);
    const moved = [...desired.objects.values()].filter(({ key }) => owners.get(key) === storedAs);
    // Also exclude the add-ons in the last revision before the objects moved. They already ran, and a rollback under the
    // former name would delete their own objects.
    const others = new Set(owners.values());
    const revisions = (moved.length === 0 ? undefined : await store.list(signal).catch(ifMissing)) ?? [];
    for (const { revision: later } of revisions.filter((each) => each.revision > revision).toReversed()) {
      const last = await ownersIn(later);
      if (!moved.some(({ key }) => last.get(key) === name)) continue;
      for (const addon of last.values()) others.add(addon);
      break;
    }
    // The name in the revision may be the new name, because a rollback restores it.
    others.delete(storedAs);
    const size = [...owners.values()].filter((addon) => addon === storedAs).length;
    // Workloads alone count only if the add-on was neither split nor merged. A rollback would otherwise restore some
    // workloads, and delete the new objects of the others.
    const workloads = [...desired.objects.values()].filter(
      ({ key, manifest }) => owners.has(key) && runsPods(manifest),
    );
    const hasSameWorkloads = (addon: string): boolean =>
      workloads.every(({ key, manifest }) => (owners.get(key) === storedAs) === (addonOf(manifest) === addon));
    return successorsOf({ size, moved: moved.map(({ manifest }) => manifest), others })
      .map((addon) => ({ addon, objects: moved.filter(({ manifest }) => addonOf(manifest) === addon).length }))
      .filter(({ addon, objects }) => 2 * objects > size || hasSameWorkloads(addon));
  }
}

/**
 * Keeps a rejected version blocked, or resumed, after its add-on was renamed. If an add-on has exactly the objects of a removed
 * add-on's rejected version, the removed add-on becomes one of its former names. If that version is blocked, an add-on without
 * a healthy version gets that of the removed add-on.
 *
 * Call this before choosing the active versions, so that the rejected version is never applied.
 */
export function followRejected(
  healthy: Map<string, HealthyVersion>,
  { rejected = new Map<string, Rejections>() }: Pick<Control, "rejected">,
  directory: AddonSnapshot,
): void {
  const { declared } = directory.addons.input;
  const removed = [...rejected].filter(([name]) => !declared.some(({ manifest }) => addonOf(manifest) === name));
  for (const [addon, input] of removed.length === 0 ? [] : plainInputsOf(declared)) {
    for (const [name, { barred }] of removed.filter(([, each]) => each.rejected.includes(input))) {
      const [own, version] = [healthy.get(addon), healthy.get(name)];
      const names = own?.formerNames ?? [];
      if (own === undefined && version !== undefined && barred?.includes(input))
        healthy.set(addon, { ...renamed(name, version), storedAs: version.storedAs ?? name });
      if (own !== undefined && ![addon, ...names].some((each) => rejected.get(each)?.rejected.includes(input)))
        healthy.set(addon, { ...own, formerNames: [...names.slice(0, MAX_FORMER_NAMES - 1), name] });
    }
  }
}

function renamed(name: string, version: HealthyVersion): HealthyVersion {
  const formerNames = [name, ...(version.formerNames ?? [])].slice(0, MAX_FORMER_NAMES);
  return { ...version, previous: undefined, formerNames };
}

function ifMissing(error: unknown): undefined {
  if (!isKeelsonError(error, "NotFound", "Unreadable", "Forbidden")) throw error;
}
