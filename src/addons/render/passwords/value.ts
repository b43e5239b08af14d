// One generated value of a new render, the past that it is compared with, and why it may not be written.
import type { Part } from "./passwords.ts";
import type { Earlier, Generated, Predecessor } from "./predecessors.ts";
import type { Slot } from "./shapes.ts";

/** The values that the fields of a package have had so far. */
export interface Past {
  /** @param fresh the field in the new render */
  readonly earlierOf: (id: string, fresh?: Generated) => Earlier | "released";
  /** The fields of the running version that have a generated value, or may have one. */
  readonly generated: readonly string[];
  /** The value that a user restores in place of an earlier one. */
  readonly restoredOf?: ((predecessor: Predecessor) => Part | undefined) | undefined;
  /** Whether the new render declares a text, as it does after a user has set a password in the chart's values. */
  readonly isDeclared: (value: string) => boolean;
}

/** One generated value of the new render. */
export interface Value {
  readonly field: Generated;
  readonly at: number;
  readonly slot: Slot;
  readonly fresh: string;
  predecessor?: Predecessor | undefined;
  /** The value to write. Undefined while it is not chosen. */
  kept?: string;
  /** The value of which it is a copy, an encoding or a hash. */
  source?: Value;
  /** Each render generates it again. */
  isRenewed?: boolean;
}

/**
 * Why a field cannot be written.
 *
 * - `edited`: keeping its value would lose an edit.
 * - `merged`, `new`: it would contradict another field.
 * - `unknown`: an edit may concern it.
 * - `reordered`: it is numbered, and may now belong to another owner.
 * - `replaces`: it gets a new value, while the value of the field `other` is lost or has to be generated again.
 */
export interface Obstacle {
  readonly id: string;
  readonly cause: "edited" | "merged" | "new" | "unknown" | "reordered" | "replaces";
  readonly other?: string;
}

/** Whether the chart has generated it for nobody who had a value before. */
export function isNew(value: Value): boolean {
  const { field, slot, predecessor, source, isRenewed } = value;
  if (source !== undefined) return isNew(source);
  const isOfLookup = slot.followsLookup === true && field.shape.isLookedUp !== true;
  return predecessor === undefined && isRenewed !== true && !isOfLookup;
}

/** A name, a label or an annotation has no value of its own. A salted hash there is the exception, as it cannot be copied. */
export function isFollower({ field: { role }, slot }: Value): boolean {
  return role === "name" || (role === "label" && slot.isSalted !== true);
}

export function byField(values: readonly Value[]): ReadonlyMap<Generated, readonly Value[]> {
  return Map.groupBy(values, ({ field }) => field);
}
