// Chooses one generated value after the other: a copy follows its source, and any other keeps its predecessor's text. Pure.
import { isEdited, isOfOtherAlgorithm } from "./edits.ts";
import { isHashOfLookup } from "./order.ts";
import type { Predecessor } from "./predecessors.ts";
import { INPUT } from "./shapes.ts";
import { Derivations, type Derived, MIN_COPY, Substitution } from "./substitution.ts";
import { isFollower, type Obstacle, type Value } from "./value.ts";

/** A value that has a predecessor, and that is a copy of `source` in the new render. */
interface Copy {
  readonly value: Value;
  readonly predecessor: Predecessor;
  readonly source: Value;
}

/** Takes the values in the order of `inOrderOfChoice`. */
export class Chooser {
  readonly obstacles: Obstacle[] = [];
  /** The values that may depend on declared input, and whose earlier input is not known. */
  readonly unknown: Value[] = [];
  /** A looked-up field has got another value than the chart has seen. */
  hasReplacedLookup = false;
  readonly #derivations: Derivations<Value>;
  readonly #substitution: Substitution = new Substitution();

  constructor(count: number) {
    this.#derivations = new Derivations(count);
  }

  /** Sets the value's `kept`. */
  choose(value: Value): void {
    const { field, slot, fresh, predecessor } = value;
    if (slot.isTime === true) {
      value.kept = this.#ownText(value);
      return;
    }
    const derived = predecessor === undefined ? this.#derivations.within(fresh) : this.#derivations.of(fresh);
    if (derived !== undefined && this.#follows(value, derived)) this.#chooseCopy(value, derived);
    else this.#chooseOriginal(value);
    this.hasReplacedLookup ||= field.shape.isLookedUp === true && value.kept !== fresh;
  }

  #chooseCopy(value: Value, derived: Derived<Value>): void {
    value.source = derived.source;
    value.kept = derived.value;
    // The other fields may have this form of the source inside a longer text.
    if (derived.value.length > 0) this.#substitution.add([value.fresh, derived.value]);
  }

  #chooseOriginal(value: Value): void {
    const { fresh } = value;
    const kept = this.#originalText(value);
    value.kept = kept;
    if (isFollower(value)) {
      value.isRenewed = kept === fresh;
      return;
    }
    this.#derivations.add(value, [fresh, kept]);
    if (fresh.length >= MIN_COPY) this.#substitution.add([fresh, kept]);
  }

  /** Whether a value is written as the copy that it is in the new render. */
  #follows(value: Value, { source, value: copied }: Derived<Value>): boolean {
    const { predecessor } = value;
    if (predecessor === undefined || predecessor.part.value === copied) return true;
    if (value.field.shape.isLookedUp === true || mayBeEqualByChance(value)) return false;
    if (REASONS_TO_FOLLOW.some((rule) => rule({ value, predecessor, source }))) return true;
    this.obstacles.push({ id: value.field.id, cause: "merged" });
    return false;
  }

  #originalText(value: Value): string {
    const { field, fresh, predecessor } = value;
    if (field.shape.isLookedUp === true) return predecessor?.part.value ?? fresh;
    if (isHashOfLookup(value) && !this.hasReplacedLookup) return fresh;
    const substituted = mayContainOthers(value) ? this.#substitution.apply(fresh) : fresh;
    return substituted === fresh ? this.#ownText(value) : substituted;
  }

  /** For a value that has nothing of another. */
  #ownText(value: Value): string {
    const { field, slot, fresh, predecessor } = value;
    if (predecessor === undefined) return fresh;
    const earlier = predecessor.part.value;
    const isComparable = predecessor.isStored && field.shape.recipe !== undefined;
    const losesEdit = (isComparable && isEdited(slot, predecessor)) || isOfOtherAlgorithm(fresh, earlier);
    if (losesEdit) this.obstacles.push({ id: field.id, cause: "edited" });
    else if (!isComparable && slot.form === INPUT && earlier !== fresh) this.unknown.push(value);
    return earlier;
  }
}

/** If one of these holds, a copy gives up the text that it had. */
const REASONS_TO_FOLLOW: readonly ((copy: Copy) => boolean)[] = [
  followsTheCluster,
  hasDoubtfulPredecessor,
  hasAnotherForm,
  wasGeneratedInEachRender,
  wasCopyBefore,
];

function followsTheCluster({ source }: Copy): boolean {
  return source.field.shape.isLookedUp === true;
}

function hasDoubtfulPredecessor({ predecessor }: Copy): boolean {
  return predecessor.isByOrder === true;
}

function hasAnotherForm({ value, predecessor }: Copy): boolean {
  return isEdited(value.slot, predecessor);
}

/** An earlier release generated the copies outside of Secrets and ConfigMaps again. */
function wasGeneratedInEachRender({ value, predecessor, source }: Copy): boolean {
  const hasNoRecord = !predecessor.isStored && !predecessor.isDeclared;
  return hasNoRecord && value.fresh !== source.fresh && source.predecessor?.isStored === true;
}

function wasCopyBefore({ predecessor, source }: Copy): boolean {
  const { kept = "" } = source;
  const forms = new Derivations<Value>(1);
  forms.add(source, [kept, kept]);
  return forms.within(predecessor.part.value) !== undefined;
}

function mayBeEqualByChance({ fresh }: Value): boolean {
  return fresh.length < 2 * MIN_COPY;
}

/** Whether a value may be declared text around other values, unless it is computed exactly as before. */
function mayContainOthers({ slot, predecessor }: Value): boolean {
  if (predecessor === undefined) return true;
  const hasSameRecipe = predecessor.isStored && slot.recipe !== undefined && predecessor.part.recipe === slot.recipe;
  return slot.form === INPUT && !hasSameRecipe;
}
