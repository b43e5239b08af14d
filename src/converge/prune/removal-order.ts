// Add-ons are pruned in the reverse order of their dependencies. Pure.

import type { LiveRecord } from "../live/record.ts";
import type { Removal } from "../step.ts";
import { isHeld } from "../step.ts";
import type { DependentsContext } from "./dependents.ts";
import { goingOf } from "./going.ts";

/** The dependencies between add-ons, removed ones included. */
export interface RemovalOrder {
  readonly isEmpty: boolean;
  /** The add-on of an object; may be undefined if that add-on neither has nor is a dependency. */
  addonOf(live: LiveRecord): string | undefined;
  /** If an add-on was removed: one in the source that still depends on it. */
  neededBy(addon: string): string | undefined;
  /** Whether `addon` was removed and `dependent` depended on it, directly or not. */
  goesBefore(dependent: string, addon: string): boolean;
}

/** What the order of removals depends on. */
export interface OrderContext extends DependentsContext {
  readonly order?: RemovalOrder | undefined;
  /** Objects of the set that were removed and are terminating. */
  readonly leaving?: Iterable<LiveRecord>;
}

const LOOK_AGAIN_MS = 500;

/** Holds a removed add-on while another one depends on it, and lets it wait while a removed dependent still has objects. */
export function awaitDependents(removals: Map<string, Removal>, context: OrderContext): void {
  const { order, confirmed, leaving = [], isExecuting, now } = context;
  if (order === undefined || order.isEmpty || context.desired.isHeld) return;
  const addonsOf = (objects: readonly LiveRecord[]): readonly string[] => [
    ...new Set(objects.flatMap((live) => order.addonOf(live) ?? [])),
  ];
  const going = goingOf(removals).map(({ live }) => live);
  // A plan lists the deletions instead of waiting between them.
  const awaited = isExecuting === true ? addonsOf([...going, ...leaving]) : [];
  const held = addonsOf(
    [...removals.values()].flatMap((each) =>
      each.kind === "kept" && (isHeld(each) || each.filter === "paused") ? [each.live] : [],
    ),
  );
  const staying = [...held, ...addonsOf(going).filter((addon) => order.neededBy(addon) !== undefined)];
  for (const live of going) {
    const [addon, removal] = [order.addonOf(live), removals.get(live.key)];
    if (addon === undefined || (removal?.kind === "waiting" && removal.reason === undefined)) continue;
    const isDependent = (other: string): boolean => order.goesBefore(other, addon);
    const holder = confirmed.has(live.uid) ? undefined : (order.neededBy(addon) ?? staying.find(isDependent));
    const first = awaited.find(isDependent);
    const untilMs = now + LOOK_AGAIN_MS;
    if (holder !== undefined) {
      const reason = `add-on ${holder} depends on ${addon} (keelson.dev/after) and is still installed`;
      removals.set(live.key, { kind: "kept", live, filter: "dependency", reason, isConfirmable: true });
    } else if (first !== undefined)
      removals.set(live.key, {
        kind: "waiting",
        live,
        untilMs,
        reason: `add-on ${first} depends on ${addon} and is deleted first`,
      });
  }
}

/** Whether the dependencies of their add-ons put the deletion of one object before that of another. */
export function isDeletedBefore(live: LiveRecord, other: LiveRecord, { order }: OrderContext): boolean {
  if (order === undefined || order.isEmpty) return false;
  const [dependent, addon] = [order.addonOf(live), order.addonOf(other)];
  return dependent !== undefined && addon !== undefined && order.goesBefore(dependent, addon);
}
