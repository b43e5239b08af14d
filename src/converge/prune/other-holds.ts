// The first rule that matches holds an object, but a confirmation overrides later rules too. So a hold names their reasons. Pure.

import type { Kept, Removal } from "../step.ts";
import { holdBackends, holdConfiguration, holdOperators } from "./dependents.ts";
import { deletionOf } from "./going.ts";
import type { Need } from "./needs.ts";
import { PRUNE_FILTERS } from "./prune-filters.ts";
import { holdRelocated } from "./relocated.ts";
import { awaitDependents, type OrderContext } from "./removal-order.ts";

/** What the other reasons of a hold depend on. */
export interface OtherHoldsContext extends OrderContext {
  /** As `needs`, but read for the objects that a user can confirm. Default: none. */
  readonly needsOfHeld?: readonly Need[];
}

/** The rules that protect what stays, and only apply to objects that nothing else has held. */
const BATCH_RULES = [holdRelocated, holdOperators, awaitDependents, holdBackends, holdConfiguration];

/** Whether a user can confirm the deletion of an object. */
export function isConfirmable(removal: Removal | undefined): removal is Kept {
  return removal?.kind === "kept" && removal.isConfirmable;
}

/** Adds to each confirmable hold the reasons of the other rules that would hold the object if all of them were deleted. */
export function addOtherHolds(removals: Map<string, Removal>, context: OtherHoldsContext): void {
  const held = [...removals.values()].filter(isConfirmable).map((kept) => ({ kept, ...laterHolds(kept, context) }));
  if (held.length === 0) return;
  const ifDeleted = new Map(removals);
  for (const { kept, isDeletable } of held) if (isDeletable) ifDeleted.set(kept.live.key, deletionOf(kept.live));
  const outcomes = BATCH_RULES.map((rule) => {
    const judged = new Map(ifDeleted);
    rule(judged, { ...context, needs: context.needsOfHeld ?? [], isExecuting: false });
    return judged;
  });
  for (const { kept, reasons } of held) {
    const { key } = kept.live;
    const others = outcomes.map((judged) => judged.get(key)).filter(isConfirmable);
    const all = new Set([
      kept.reason,
      ...others.filter(({ filter }) => filter !== kept.filter).map(({ reason }) => reason),
      ...reasons,
    ]);
    if (all.size > 1) removals.set(key, { ...kept, reason: [...all].join("; "), ownReason: kept.reason });
  }
}

/**
 * The reasons of the filters after the one that holds the object, and whether a confirmation would delete it. Doubts about the
 * source are left out, because they repeat the first. So are leftovers, which warn of no damage.
 */
function laterHolds(
  { live, filter }: Kept,
  context: OrderContext,
): { readonly reasons: readonly string[]; readonly isDeletable: boolean } {
  const reasons: string[] = [];
  const first = PRUNE_FILTERS.findIndex(({ name }) => name === filter);
  for (const { judge } of first < 0 ? [] : PRUNE_FILTERS.slice(first + 1)) {
    const verdict = judge(live, context);
    if (verdict === undefined || verdict.kind === "wait") continue;
    if (verdict.kind !== "keep" || !verdict.isConfirmable) return { reasons, isDeletable: false };
    if (verdict.isHidden !== true && verdict.isLeftOver !== true) reasons.push(verdict.reason);
  }
  return { reasons, isDeletable: true };
}
