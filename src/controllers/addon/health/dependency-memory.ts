import type { DesiredSet, Inventory, LiveRecord, RemovalOrder } from "../../../engine/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import { hasInvalidFiles } from "../candidates/pipeline.ts";
import { addonsOfSnapshot, chainBetween, edgesOf } from "../candidates/rules.ts";
import { matchingAddons } from "../state/addon.ts";
import type { OrderedAddon } from "../state/saved-state.ts";

/**
 * Remembers the dependencies of add-ons whose files were removed, so that an add-on is pruned before the add-ons that it
 * depends on. The inventory provides the add-on of each removed object.
 */
export class DependencyMemory implements RemovalOrder {
  readonly #inventory: Pick<Inventory, "addonOf" | "setAddon">;
  #addons: ReadonlyMap<string, OrderedAddon> = new Map();
  /** See {@link installedAddons}. */
  #present: ReadonlySet<string> = new Set();
  /** The dependencies that the directory declares. An add-on with an invalid file keeps its last known dependencies. */
  #declared: ReadonlyMap<string, readonly string[]> = new Map();

  constructor(inventory: Pick<Inventory, "addonOf" | "setAddon">) {
    this.#inventory = inventory;
  }

  get state(): readonly OrderedAddon[] {
    return [...this.#addons.values()];
  }

  get isEmpty(): boolean {
    return this.#addons.size === 0;
  }

  restore(state: readonly OrderedAddon[]): void {
    this.#addons = new Map(state.map((each) => [each.addon, each]));
    for (const { addon, keys } of state) this.#inventory.setAddon(keys, addon);
  }

  /**
   * Records a directory's dependencies and objects.
   *
   * @param remaining the removed objects that still exist in the cluster, as a map from object key to add-on. If they are
   *   not known yet, omit it: all existing records are then kept.
   */
  take(directory: AddonSnapshot, desired: DesiredSet, remaining?: ReadonlyMap<string, string | undefined>): void {
    if (directory.rules.dependencies.length === 0 && this.isEmpty) return;
    this.#present = installedAddons(directory, desired);
    this.#declared = this.#declaredBy(directory);
    const unfinished = remaining && new Set(remaining.values());
    const edges = new Map(this.#declared);
    for (const { addon, after } of this.#addons.values())
      if (after.length > 0 && (unfinished?.has(addon) ?? true))
        edges.set(addon, [...after, ...(edges.get(addon) ?? [])]);
    // Collect each add-on's object keys for the saved state. The next process needs them to find the add-on of an object
    // that was removed while no process was running.
    const owners = new Map<string, string>();
    for (const { addon, keys } of this.#addons.values())
      for (const key of keys) if (remaining?.has(key) ?? true) owners.set(key, addon);
    for (const { key, manifest } of desired.objects.values())
      if (manifest.package === undefined) owners.set(key, addonOf(manifest));
    const keys = new Map(
      [...edges]
        .flat(2)
        .sort()
        .map((addon): [string, string[]] => [addon, []]),
    );
    for (const [key, addon] of owners) keys.get(addon)?.push(key);
    this.#addons = new Map(
      [...keys].map(([addon, own]) => [
        addon,
        { addon, after: [...new Set(edges.get(addon))].sort(), keys: own.sort() },
      ]),
    );
  }

  addonOf({ key, package: of }: LiveRecord): string | undefined {
    return of ?? this.#inventory.addonOf(key);
  }

  neededBy(addon: string): string | undefined {
    return this.#present.has(addon) ? undefined : [...this.#declared].find(([, after]) => after.includes(addon))?.[0];
  }

  goesBefore(dependent: string, addon: string): boolean {
    const leadsTo = (from: string, to: string): boolean =>
      chainBetween(from, to, (each) => this.#addons.get(each)?.after ?? []) !== undefined;
    return !this.#present.has(addon) && leadsTo(dependent, addon) && !leadsTo(addon, dependent);
  }

  /**
   * The dependencies that a directory declares. A short name, such as `dns`, can also match an add-on that was just
   * removed.
   */
  #declaredBy(directory: AddonSnapshot): ReadonlyMap<string, readonly string[]> {
    const known = new Set([...this.#present, ...this.#addons.keys()]);
    const edges = new Map<string, readonly string[]>();
    for (const { addon, after } of this.#addons.values())
      if (after.length > 0 && hasInvalidFiles(addon, directory)) edges.set(addon, after);
    for (const [addon, after] of edgesOf(directory.rules.dependencies))
      edges.set(
        addon,
        [...after].flatMap((text) => matchingAddons(text, known)),
      );
    return edges;
  }
}

/** The add-ons that stay installed: those of the directory, and those that are pinned to a revision. */
function installedAddons({ snapshot, packages }: AddonSnapshot, { policies }: DesiredSet): ReadonlySet<string> {
  return new Set([...addonsOfSnapshot(snapshot, packages), ...(policies?.pinned ?? [])]);
}
