import {
  type DesiredSet,
  isData,
  isHeld,
  type LiveRecord,
  type MissingState,
  type ObjectStatus,
  type Remaining,
  type RemovalOrder,
  type RemovalVerdict,
  type RemovalVerdicts,
  type Reported,
  type RuleName,
} from "../../engine/index.ts";
import { groupKindKey, parseRefKey } from "../../kubernetes/object/index.ts";
import { awaitedDeleteHooks, type Item, isChanging, type Outcome, type Requests, type State } from "../decide/index.ts";
import { Findings } from "./findings.ts";
import { StoredOrder } from "./order.ts";
import type { RemovalsPorts } from "./ports.ts";
import { Reports } from "./reports.ts";

export type { RemovalsPorts } from "./ports.ts";

/** Gives the engine the core's verdicts, and keeps the engine's results for the core's next decision. */
export class Removals implements RemovalVerdicts {
  readonly order: RemovalOrder;
  readonly reports: Reports;
  /**
   * The confirmed deletions, for the `Situation`. The engine ends a confirmation when the object is desired again, so the
   * object's uid names one removal. A reason that the confirmation did not list still keeps the object: see {@link
   * outcomeOf}.
   */
  readonly confirmed: Requests["confirmed"];
  readonly #ports: RemovalsPorts;
  /** When this process first saw each removal. A state that is read again has new records, so these timers then restart. */
  readonly #seenAt: WeakMap<NonNullable<Item["removal"]>, number> = new WeakMap();
  #findings: Findings | undefined;
  #outcomes: { readonly of: State; readonly byKey: ReadonlyMap<string, Outcome> } | undefined;

  constructor(ports: RemovalsPorts) {
    this.#ports = ports;
    this.order = new StoredOrder(ports.view);
    this.reports = new Reports(ports);
    this.confirmed = { has: (id) => ports.engine().isConfirmed(id.slice(0, id.indexOf("/"))) };
  }

  of({ key, package: label }: Pick<LiveRecord, "key" | "package">): RemovalVerdict {
    const { view, clock } = this.#ports;
    const { situation, state } = view;
    const item = state.inventory.get(view.keyOf(key));
    const { addon = label, member, removal } = item ?? {};
    if (removal !== undefined && !this.#seenAt.has(removal)) this.#seenAt.set(removal, clock.monotonic());
    if (this.#findings?.situation !== situation) this.#findings = new Findings(this.#ports);
    const { sinceMs, reported } = this.reports.entryOf(key);
    const owner = state.addons.get(addon ?? "");
    const successors = item && removal && this.#findings.successorsOf(item);
    const revisedAt = removal && state.notes.get(removal.revision)?.time;
    return {
      sinceMs,
      delayedAt: Math.max(
        // After a restart, only the revision tells how recent the removal is.
        revisedAt === undefined ? -Infinity : clock.monotonic() - Math.max(0, clock.now() - Date.parse(revisedAt)),
        ...(successors?.addons ?? []).map((each) => this.#ports.delayedAt(each)),
      ),
      reported,
      findings: this.#findings.of({ sinceMs, reported, key, label }),
      addon,
      // A file at the top of the directory is an add-on.
      file: member?.file ?? addon,
      change: removal?.generation,
      removedAt: removal && this.#seenAt.get(removal),
      isGenerated: member?.isGenerated,
      successors: successors?.keys,
      goesFirst: item && removal && this.#findings.goesFirst(view.keyOf(key), item),
      isPruneAllowed: removal?.isPruneAllowed,
      isAddonPresent: owner?.source !== undefined,
      isUninstalled: owner?.isUninstalled,
      isMentioned: owner?.isUninstalled === true && this.#findings.isMentionedBeside(addon, view.keyOf(key)),
    };
  }

  get isSettling(): boolean {
    const { view, clock, settlesAt } = this.#ports;
    return isChanging(view.situation) || settlesAt() > clock.monotonic();
  }

  get kinds(): readonly string[] {
    return undesiredKinds(this.#ports.view.state);
  }

  scanNow(signal: AbortSignal): Promise<void> {
    return this.#ports.scanNow(signal);
  }

  take(desired: DesiredSet): void {
    this.reports.take(desired);
  }

  note(key: string, reported: Reported): void {
    this.reports.note(key, reported);
  }

  save(remaining: Remaining): MissingState {
    return this.reports.save(remaining);
  }

  remember(saved: MissingState): void {
    this.reports.remember(saved);
  }

  /** Takes the engine's results for the objects of removed packages. Call it before the core decides. */
  readOutcomes(): void {
    const { view, engine } = this.#ports;
    const byKey = new Map<string, Outcome>();
    // An uninstall neither begins nor ends while the engine's view is outdated.
    const addons = view.isDeclared && engine().health.isSynced ? view.state.addons : [];
    for (const [name, { source, renders }] of addons) {
      if (source !== undefined || renders.length === 0) continue;
      const statuses = view.itemsOf(name).map(([key]) => {
        const row = view.rowOf(key);
        const isRemoved = row !== undefined && row.desired === undefined;
        return [key, isRemoved ? engine().statusOfObject(row.key) : ({ kind: "ignored" } as const)] as const;
      });
      const awaitsHooks = statuses.length > 0 && awaitedDeleteHooks(view.situation, name) !== undefined;
      for (const [key, outcome] of outcomesOf(statuses, awaitsHooks)) byKey.set(key, outcome);
    }
    this.#outcomes = { of: view.state, byKey };
  }

  /** See `ClusterView.outcomeOf`. */
  outcomeOf(key: string): Outcome {
    return (this.#outcomes?.of === this.#ports.view.state && this.#outcomes.byKey.get(key)) || "pending";
  }

  /**
   * Whether to accept a source without add-ons: a user has confirmed a deletion that the empty source causes, or that
   * source is accepted already.
   */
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
}

/** The kinds of the objects that are in the inventory, but that the engine may not be given. */
function undesiredKinds({ inventory, isEmptied }: State): readonly string[] {
  const kinds = new Set<string>();
  for (const [key, { removal, member }] of inventory)
    if (removal !== undefined || member?.isUnread === true || isEmptied === true)
      kinds.add(groupKindKey(parseRefKey(key)));
  return [...kinds];
}

// Reduces the engine's results to what an uninstall must know.

/**
 * The core's own waits. If an object's first finding is one of these waits, no rule about the cluster keeps an uninstall
 * from beginning.
 */
const OWN_WAITS: ReadonlySet<string> = new Set<RuleName>(["new-leader", "hooks-first"]);

/** The outcome of each object of one removed package. */
function outcomesOf(
  statuses: readonly (readonly [key: string, status: ObjectStatus])[],
  awaitsHooks: boolean,
): readonly (readonly [key: string, outcome: Outcome])[] {
  const mayBegin = !awaitsHooks || !statuses.some(([, status]) => holdsHooks(status));
  return statuses.map(([key, status]) => {
    if (status.kind === "kept" || status.kind === "ignored") return [key, "stays"];
    const isDue = mayBegin && status.kind === "waiting" && OWN_WAITS.has(status.filter ?? "");
    return [key, isDue ? "due" : "pending"];
  });
}

/**
 * Delete hooks can destroy what a held object needs. A Namespace or CRD may itself be waiting for the hooks, so it does
 * not hold them.
 */
function holdsHooks(status: ObjectStatus): boolean {
  return status.kind === "kept" && isHeld(status) && !(isData(status) && status.untilMs !== undefined);
}
