// Stores what users have been shown about removed objects, so that a promised confirmation is always asked for.
import { type DesiredSet, type MissingState, type Remaining, type Reported, setIn } from "../../engine/index.ts";
import { equalJson } from "../../object/index.ts";
import { Draft, type Item, isEmptied, memberOf, pinOf, type Situation, type State } from "../decide/index.ts";
import type { RemovalsPorts } from "./ports.ts";

/** What this process knows about an object that the engine does not reconcile. */
interface Seen {
  /** In monotonic milliseconds. */
  readonly sinceMs: number;
  readonly reported: Reported;
}

/**
 * A report is stored with the object's item. The status has a copy of all reports, for the cases in which the state cannot take
 * one: it cannot be written, or the object is in no inventory. A daemon of the previous release reads only that copy.
 */
export class Reports {
  /** How often a removed object has become desired again in this process. */
  returns = 0;
  readonly #ports: Pick<RemovalsPorts, "view" | "clock" | "onReported">;
  /** By the engine's key. */
  readonly #seen: Map<string, Seen> = new Map();
  #desired: DesiredSet | undefined;
  #startedMs = 0;
  /** The inventory that has all reports. */
  #complete: State["inventory"] | undefined;

  constructor(ports: Pick<RemovalsPorts, "view" | "clock" | "onReported" | "saved">) {
    this.#ports = ports;
    for (const { key } of ports.saved?.missing ?? []) this.#seen.set(key, { sinceMs: -Infinity, reported: {} });
    if (ports.saved !== undefined) this.remember(ports.saved);
  }

  of(engineKey: string): Seen {
    const { view } = this.#ports;
    const stored = view.state.inventory.get(view.keyOf(engineKey))?.reported;
    const { sinceMs = this.#startedMs, reported } = this.#seen.get(engineKey) ?? {};
    return { sinceMs, reported: { ...reported, ...stored } };
  }

  /** See `RemovalVerdicts` for this and the next three. */
  take(desired: DesiredSet): void {
    const sinceMs = this.#ports.clock.monotonic();
    if (this.#desired === undefined) this.#startedMs = sinceMs;
    for (const key of this.#desired?.objects.keys() ?? [])
      if (!desired.objects.has(key)) this.#seen.set(key, { sinceMs, reported: { isLeftOver: false } });
    for (const key of this.#seen.keys()) if (desired.objects.has(key) && this.#seen.delete(key)) this.returns += 1;
    this.#desired = desired;
  }

  note(engineKey: string, reported: Reported): void {
    const before = this.of(engineKey);
    if (equalJson(setIn({ ...before.reported, ...reported }), setIn(before.reported))) return;
    this.#add(engineKey, reported);
    this.#ports.onReported();
  }

  save({ keys, isComplete, isUnavailable }: Remaining): MissingState {
    const kept = new Set([...keys, ...[...this.#seen.keys()].filter((key) => !isComplete || isUnavailable(key))]);
    for (const key of this.#seen.keys()) if (!kept.has(key)) this.#seen.delete(key);
    // Until the cluster is listed, the state's reports are all that shows which objects are held.
    for (const [key, { reported }] of isComplete ? [] : this.#ports.view.state.inventory) if (reported) kept.add(key);
    const missing = [...kept]
      .sort()
      .map((key) => ({ key, knownBroken: [], sinceEmpty: false, ...setIn(this.of(key).reported) }));
    return { broken: [], wasEmpty: false, missing };
  }

  remember({ missing }: MissingState): void {
    for (const { key, sinceEmpty, ...reported } of missing)
      if (this.#desired?.objects.has(key) !== true)
        this.#add(key, setIn({ ...reported, ...(sinceEmpty && { needsConfirmation: true }) }));
  }

  /** The state with the reports that it lacks, and without those of objects that are reconciled again. */
  addTo(situation: Situation): State {
    const { inventory } = situation.state;
    if (inventory === this.#complete && situation.state.isEmptied === this.#ports.view.state.isEmptied)
      return situation.state;
    const noted = new Map([...this.#seen].map(([key, { reported }]) => [this.#ports.view.keyOf(key), reported]));
    const draft = new Draft(situation);
    for (const [key, item] of inventory) {
      if (item.reported === undefined && !noted.has(key)) continue;
      const reported = isReconciled(situation, item) ? {} : setIn({ ...noted.get(key), ...item.reported });
      if (!equalJson(reported, item.reported ?? {}))
        draft.putItem(key, { ...item, reported: equalJson(reported, {}) ? undefined : reported });
    }
    this.#complete = draft.state.inventory;
    return draft.state;
  }

  #add(engineKey: string, reported: Reported): void {
    const { sinceMs = this.#startedMs, reported: before } = this.#seen.get(engineKey) ?? {};
    this.#seen.set(engineKey, { sinceMs, reported: { ...before, ...reported } });
    this.#complete = undefined;
  }
}

function isReconciled(situation: Situation, item: Item): boolean {
  const member = memberOf(item);
  if (member === undefined || member.isUnread === true) return false;
  return !isEmptied(situation) || pinOf(situation, item.addon) !== undefined;
}
