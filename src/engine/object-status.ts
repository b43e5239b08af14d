import type { Failure } from "./failures.ts";
import { conflictOf, type ManagerConflict } from "./manager-conflicts.ts";
import type { ObjectRow } from "./objects.ts";
import type { Kept, Paused, Removal, Step, Waiting } from "./step.ts";

/** An object's status. If several statuses apply, the one that matters most to a user is reported. */
export type ObjectStatus =
  /** The last action on the object, such as an apply or a delete, failed. */
  | { readonly kind: "failed"; readonly failure: Failure }
  /** Another field manager keeps reverting Keelson's changes to the object. */
  | {
      readonly kind: "fighting";
      readonly conflict: ManagerConflict;
    }
  /** The object cannot be reconciled until the condition in `detail` is resolved. */
  | { readonly kind: "blocked"; readonly detail: string }
  | Paused
  /** The object is waiting to be reconciled. `step` is the planned action; undefined until the object has been looked up. */
  | { readonly kind: "pending"; readonly step: Step | undefined }
  | { readonly kind: "converged" }
  /** The object was removed from the desired set, but Keelson keeps it in the cluster. */
  | Kept
  /** The object was recently removed from the set, and is waiting to be deleted. */
  | Waiting
  /** The object is not desired, and there is no proof that it belongs to the set. */
  | { readonly kind: "ignored" };

/**
 * Computes an object's status, for the status report, the dashboard and `--explain`. `removal` is the result of the prune
 * rules, if the object is a removal candidate. `now` is monotonic. Pure.
 */
export function statusOfObject(row: ObjectRow | undefined, removal: Removal | undefined, now: number): ObjectStatus {
  if (row === undefined) return { kind: "ignored" };
  const { failure, contest, decision } = row;
  if (failure !== undefined) return { kind: "failed", failure };
  const conflict = conflictOf(contest, now);
  if (conflict !== undefined) return { kind: "fighting", conflict };
  if (decision.kind === "candidate") return statusOfRemoval(removal);
  if (decision.kind === "step") return { kind: "pending", step: decision.step };
  return decision.kind === "unknown" ? { kind: "pending", step: undefined } : decision;
}

function statusOfRemoval(removal: Removal | undefined): ObjectStatus {
  if (removal === undefined) return { kind: "ignored" };
  return removal.kind === "step" ? { kind: "pending", step: removal.step } : removal;
}
