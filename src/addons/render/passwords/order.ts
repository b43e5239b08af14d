// The order in which generated values are chosen. A value comes before those that are computed from it, and one that is in use
// before a new copy of it. Pure.
import { INPUT, isPlain } from "./shapes.ts";
import { isFollower, type Value } from "./value.ts";

type Rule = (value: Value) => boolean;

/** The chart copies it from the live object, so the cluster decides. */
function isLive({ field, predecessor }: Value): boolean {
  return field.shape.isLookedUp === true && predecessor !== undefined;
}

/** The chart computes it from a looked-up field. */
export function isHashOfLookup({ slot }: Value): boolean {
  return slot.followsLookup === true && slot.recipe !== undefined;
}

function hasNoPredecessor({ predecessor }: Value): boolean {
  return predecessor === undefined;
}

/** Nothing but its place tells which value it succeeds. */
function isPairedByOrder({ predecessor }: Value): boolean {
  return predecessor?.isByOrder === true;
}

function mayHaveDeclaredInput({ slot }: Value): boolean {
  return slot.form === INPUT;
}

function isEncodedOrHashed({ slot }: Value): boolean {
  return !isPlain(slot.form);
}

function isFiltered({ slot }: Value): boolean {
  return slot.form !== "";
}

function isUnrecorded({ predecessor }: Value): boolean {
  return predecessor?.isStored !== true;
}

/** The first rule that holds for only one of two values puts that one after the other. */
const LATER: readonly Rule[] = [
  isHashOfLookup,
  (value) => !isHashOfLookup(value) && hasNoPredecessor(value),
  (value) => !isHashOfLookup(value) && isPairedByOrder(value),
  mayHaveDeclaredInput,
  isEncodedOrHashed,
  isFiltered,
  isUnrecorded,
];

/** The values in the order in which to choose them. */
export function inOrderOfChoice(values: readonly Value[]): readonly Value[] {
  const { live = [], generated = [], followers = [] } = Object.groupBy(values, groupOf);
  return [...live.toSorted(longerFirst), ...generated.toSorted(byRules), ...followers.toSorted(longerFirst)];
}

function groupOf(value: Value): "live" | "generated" | "followers" {
  if (isFollower(value)) return "followers";
  return isLive(value) ? "live" : "generated";
}

function byRules(a: Value, b: Value): number {
  const isLater = LATER.find((rule) => rule(a) !== rule(b));
  if (isLater === undefined) return longerFirst(a, b);
  return isLater(a) ? 1 : -1;
}

/** A shorter value may be the start of a longer one. */
function longerFirst(a: Value, b: Value): number {
  return b.fresh.length - a.fresh.length;
}
