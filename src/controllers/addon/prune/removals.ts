import {
  HOOKS_FIRST,
  Inventory,
  isData,
  isHeld,
  type RemovalOrder,
  type RemovalOrigin,
  type RemovalPolicies,
  type RemovalSource,
  type RuleName,
} from "../../../engine/index.ts";
import { groupKindKey, parseRefKey } from "../../../object/index.ts";
import { awaitedDeleteHooks, type Item, isChanging, type Requests, type State } from "../decide/index.ts";
import { Findings } from "./findings.ts";
import { StoredOrder } from "./order.ts";
import { policyOf } from "./policy.ts";
import type { RemovalsPorts } from "./ports.ts";

export type { RemovalsPorts } from "./ports.ts";

/** How soon the engine asks again whether the accepted files have settled. */
const SETTLING_MS = 100;

/** The core's own waits. If one of them is an object's first finding, no rule about the cluster keeps an uninstall from beginning. */
const BEFORE_UNINSTALL: ReadonlySet<string> = new Set<RuleName>(["new-leader", HOOKS_FIRST]);

/** Connects the core's prune rules with those of the engine. */
export class Removals {
  /** For the engine, like `policies`, `source` and `order`. */
  readonly inventory: Inventory = new Inventory();
  readonly policies: RemovalPolicies;
  readonly source: RemovalSource;
  readonly order: RemovalOrder;
  /**
   * For the `Situation`. The engine ends a confirmation when its object is desired again, so its uid names one removal. A
   * reason that the confirmation did not list still keeps the object: see {@link isHeld}.
   */
  readonly confirmed: Requests["confirmed"];
  readonly #ports: RemovalsPorts;
  /** A state that is read again has new records, so its timers restart. */
  readonly #seenAt: WeakMap<NonNullable<Item["removal"]>, number> = new WeakMap();
  #findings: Findings | undefined;

  constructor(ports: RemovalsPorts) {
    const { view, clock, engine, scanNow, settlesAt } = ports;
    this.#ports = ports;
    this.order = new StoredOrder(view);
    this.confirmed = { has: (id) => engine().isConfirmed(id.slice(0, id.indexOf("/"))) };
    this.policies = {
      of: (addon) => policyOf(ports, addon),
      originOf: (key) => this.#originOf(key),
      findingsOf: (key) => this.#current.of(key),
      pending: [],
      get kinds() {
        return undesiredKinds(view.state);
      },
    };
    this.source = {
      protectedBy: (ref) => this.#current.unresolved(ref),
      doubtOf: () => undefined,
      settlesAt: () => Math.max(settlesAt(), isChanging(view.situation) ? clock.monotonic() + SETTLING_MS : -Infinity),
      scanNow,
    };
  }

  /** See `ClusterView.isHeld`. */
  isHeld(key: string): boolean {
    const { view, engine } = this.#ports;
    const [row, name] = [view.rowOf(key), view.state.inventory.get(key)?.addon];
    if (row === undefined || name === undefined) return true;
    const isUninstalled = view.state.addons.get(name)?.isUninstalled === true;
    // An uninstall neither begins nor ends while the engine's view is outdated.
    if (!view.isDeclared || !engine().health.isSynced) return !isUninstalled;
    const status = engine().statusOfObject(row.key);
    if (isUninstalled) return status.kind === "kept" || status.kind === "ignored";
    return status.kind !== "waiting" || !BEFORE_UNINSTALL.has(status.filter ?? "") || this.#holdsDeleteHooks(name);
  }

  /** Whether to accept a source without add-ons: a user has confirmed a deletion that it causes, or it is accepted already. */
  get isEmptyMeant(): boolean {
    const { view, engine } = this.#ports;
    const { digest, addons, inventory, isEmptied } = view.state;
    if (digest === undefined) return false;
    if ([...addons.values()].every(({ source }) => source === undefined)) return true;
    // The stored flag makes all other removals of that change need a confirmation too.
    if (isEmptied !== true) return false;
    return [...inventory].some(([key, { removal }]) => {
      const live = removal === undefined ? view.rowOf(key)?.live : undefined;
      return live !== undefined && engine().isConfirmed(live.uid);
    });
  }

  /** Delete hooks can destroy what a held object needs. A Namespace or CRD may itself be waiting for them. */
  #holdsDeleteHooks(name: string): boolean {
    const { view, engine } = this.#ports;
    if (awaitedDeleteHooks(view.situation, name) === undefined) return false;
    return view.itemsOf(name).some(([key]) => {
      const status = engine().statusOfObject(view.rowOf(key)?.key ?? key);
      return status.kind === "kept" && isHeld(status) && !(isData(status) && status.untilMs !== undefined);
    });
  }

  #originOf(engineKey: string): RemovalOrigin | undefined {
    const { view, clock } = this.#ports;
    const item = view.state.inventory.get(view.keyOf(engineKey));
    if (item === undefined) return undefined;
    const { addon, member, removal } = item;
    if (removal !== undefined && !this.#seenAt.has(removal)) this.#seenAt.set(removal, clock.monotonic());
    return { addon, file: member?.file, change: removal?.generation, removedAt: removal && this.#seenAt.get(removal) };
  }

  get #current(): Findings {
    if (this.#findings?.situation !== this.#ports.view.situation)
      this.#findings = new Findings(this.#ports, this.inventory);
    return this.#findings;
  }
}

/** The kinds of the objects that are in the inventory, but that the engine may not be given. */
function undesiredKinds({ inventory, isEmptied }: State): readonly string[] {
  const kinds = new Set<string>();
  for (const [key, { removal, member }] of inventory)
    if (removal !== undefined || member?.isUnread === true || isEmptied === true)
      kinds.add(groupKindKey(parseRefKey(key)));
  return [...kinds];
}
