import {
  type Addon,
  activeOf,
  type Choice,
  choose,
  type Item,
  type Named,
  named,
  type Situation,
  type State,
  tasksOf,
} from "../decide/index.ts";
import { SteadyAddons } from "./steady-addons.ts";

type Items = readonly (readonly [string, Item])[];

/**
 * Caches each add-on's choice, and knows which add-ons an event in the cluster can concern. The others are looked at again
 * only if the state, a request, the files or a verdict changes.
 */
export class Choices {
  /** They outlast a {@link reset}. */
  readonly steady: SteadyAddons = new SteadyAddons();
  readonly #choices: Map<string, Choice> = new Map();
  #indexed: { readonly inventory: State["inventory"]; readonly items: ReadonlyMap<string, Items> } | undefined;
  /** For each record that was not open: the inventory at that time. It stays so for as long as it is steady. */
  readonly #closed: WeakMap<Addon, State["inventory"]> = new WeakMap();
  /** Undefined until all add-ons have been looked at. */
  #open: readonly string[] | undefined;
  /** No choice has been cached since the last {@link touch}. */
  #isTouched = false;

  /** The add-ons that wait for something in the cluster. Undefined if any add-on may be due. */
  get open(): readonly string[] | undefined {
    return this.#open;
  }

  /** Forgets all choices. */
  reset(): void {
    this.#choices.clear();
    this.#open = undefined;
  }

  /** Forgets the choices that depend on the cluster. */
  touch(): void {
    // Each write is an event, and during an installation all add-ons are open.
    if (this.#isTouched) return;
    this.#isTouched = true;
    if (this.#open === undefined) this.#choices.clear();
    for (const name of this.#open ?? []) this.#choices.delete(name);
  }

  /** Called when nothing is left to decide. */
  settle(situation: Situation): void {
    const names = [...(this.#open ?? situation.state.addons.keys())];
    this.#open = names.filter((name) => {
      const subject = named(situation.state, name);
      if (subject === undefined) return false;
      const { inventory } = situation.state;
      if (this.#closed.get(subject.addon) === inventory && this.steady.has(situation, subject)) return false;
      if (this.#isOpen(situation, subject)) return true;
      this.#closed.set(subject.addon, inventory);
      return false;
    });
  }

  of(situation: Situation, name: string): Choice | undefined {
    this.#isTouched = false;
    const subject = named(situation.state, name);
    const known = subject && this.#choices.get(name);
    if (subject === undefined || known !== undefined) return known;
    const choice = choose(situation, subject);
    this.#choices.set(name, choice);
    this.steady.note(situation, subject, choice);
    return choice;
  }

  /** An add-on's part of the inventory. */
  itemsOf({ inventory }: State, name: string): Items {
    if (this.#indexed?.inventory !== inventory) {
      const items = new Map<string, (readonly [string, Item])[]>();
      for (const entry of inventory)
        if (items.get(entry[1].addon)?.push(entry) === undefined) items.set(entry[1].addon, [entry]);
      this.#indexed = { inventory, items };
    }
    return this.#indexed.items.get(name) ?? [];
  }

  #isOpen(situation: Situation, { name, addon }: Named): boolean {
    const [choice, { members }] = [this.of(situation, name), activeOf(addon).manifests];
    const isQuiet =
      ["current", "unmanaged", "error"].includes(choice?.reason.kind ?? "") && tasksOf(situation, [name]).length === 0;
    if (!isQuiet || addon.history.at(-1)?.wasApplied !== true || (addon.attempt?.status ?? "cleared") !== "cleared")
      return true;
    return this.itemsOf(situation.state, name).some(
      ([key, { member, removal }]) => removal !== undefined || member?.digest !== members.get(key)?.digest,
    );
  }
}
