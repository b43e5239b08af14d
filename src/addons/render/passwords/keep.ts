// Chooses the value that each generated field of a new render keeps. Pure.
import { Chooser } from "./chooser.ts";
import { type Evidence, Hashes } from "./hashes.ts";
import { findPredecessors } from "./matching.ts";
import { inOrderOfChoice } from "./order.ts";
import { newOrigin, originOf, type Passwords } from "./passwords.ts";
import { type Generated, isReliable, type Predecessor, passwordOf } from "./predecessors.ts";
import { INTEGER_MARKERS } from "./probe.ts";
import { Derivations, MIN_COPY } from "./substitution.ts";
import { byField, isNew, type Obstacle, type Past, type Value } from "./value.ts";

/** The result of {@link keptPasswords}. Both records have the same parts in the same order. */
export interface Choices {
  readonly fresh: Passwords;
  readonly kept: Passwords;
  /** The ids of the fields that have a value without a predecessor. */
  readonly added: ReadonlySet<string>;
  readonly obstacles: readonly Obstacle[];
  /** The result is not final: only `Findings.traced` tells what a hash is computed from. */
  readonly needsTrace: boolean;
  /** The result is not final unless it is empty. For each new bcrypt hash, the kept value that `Findings.hashed` must hash instead. */
  readonly unhashed: ReadonlyMap<string, string>;
}

const NUMBER = /^-?\d+$/;

/** Gives each generated value of a new render its predecessor's, and each copy the matching form of that. */
export function keptPasswords(fields: readonly Generated[], past: Past, evidence: Evidence = {}): Choices {
  const values = fields.flatMap((field) =>
    field.slots.map((slot, at): Value => ({ field, at, slot, fresh: field.values[at] ?? "" })),
  );
  markRenewed(values);
  const own = values.filter(({ isRenewed }) => isRenewed !== true);
  const { left, reordered } = findPredecessors(own, past);
  for (const value of own) restorePredecessor(value, past);
  const chooser = new Chooser(own.length);
  for (const value of inOrderOfChoice(own)) chooser.choose(value);
  const added = own.filter((value) => isNew(value) && value.source === undefined);
  const hashes = new Hashes(own, evidence);
  const unknown = chooser.unknown.filter((value) => !hashes.recompute(value));
  hashes.check(chooser.hasReplacedLookup);
  const obstacles = [
    ...chooser.obstacles,
    ...hashes.obstacles,
    ...obstaclesAt(unknown, "unknown"),
    ...obstaclesAt(reordered(), "reordered"),
    ...obstaclesAt(computedNumbers(added, own), "replaces"),
    ...replacementAmong(added, () => lostValue(left, own, past)),
  ];
  const { needsTrace, unhashed } = hashes;
  return { ...recordsOf(values), added: new Set(added.map(({ field }) => field.id)), obstacles, needsTrace, unhashed };
}

function obstaclesAt(values: readonly Value[], cause: Obstacle["cause"]): readonly Obstacle[] {
  return values.map(({ field }) => ({ id: field.id, cause }));
}

/** If one value appears while another disappears, only a user can tell that they are not the same. */
function replacementAmong(added: readonly Value[], findLost: () => Predecessor | undefined): readonly Obstacle[] {
  const first = added.find(({ slot }) => slot.isTime !== true);
  if (first === undefined) return [];
  const lost = findLost();
  return lost === undefined ? [] : [{ id: first.field.id, cause: "replaces", other: lost.id }];
}

/** An undo puts the value from before a refresh in the place of the running one. It leaves a looked-up field to the cluster. */
function restorePredecessor(value: Value, { restoredOf }: Past): void {
  const { field, predecessor } = value;
  if (predecessor === undefined || field.shape.isLookedUp === true) return;
  const part = restoredOf?.(predecessor);
  if (part !== undefined) value.predecessor = { ...predecessor, part, isStored: true };
}

/** The new numbers that may be the result of arithmetic on a kept one. A computation that a kept value has too shows another owner. */
function computedNumbers(added: readonly Value[], values: readonly Value[]): readonly Value[] {
  const kept = values.filter(({ fresh, kept: own, slot }) => own !== fresh && !slot.isTime && NUMBER.test(fresh));
  const forms = new Set([`=${INTEGER_MARKERS.q}`, ...kept.map(({ slot }) => slot.form)]);
  const isComputed = ({ fresh, slot }: Value): boolean =>
    NUMBER.test(fresh) && !slot.isTime && /^=\d+$/.test(slot.form) && !forms.has(slot.form);
  return kept.length === 0 ? [] : added.filter(isComputed);
}

/** Marks the times that are not kept, and the values in names that no Secret or ConfigMap holds. */
function markRenewed(values: readonly Value[]): void {
  const held = values.filter(({ field }) => field.role === "data");
  for (const value of values)
    if (value.slot.isTime === true && !["data", "credential"].includes(value.field.role)) value.isRenewed = true;
  for (const name of values.filter(({ field }) => field.role === "name")) {
    // A name often has the start of a value, in lower case.
    const isCopy = ({ fresh }: Value): boolean =>
      fresh === name.fresh || (name.fresh.length >= MIN_COPY && fresh.toLowerCase().startsWith(name.fresh));
    if (!held.some(isCopy)) for (const value of values.filter(isCopy)) value.isRenewed = true;
  }
}

/** An earlier value that is in no field of the new render. */
function lostValue(earlier: readonly Predecessor[], values: readonly Value[], past: Past): Predecessor | undefined {
  const succeeded = new Set(values.map(({ predecessor }) => predecessor?.part.value));
  const candidates = earlier.filter(
    ({ part }) => isReliable(part) && !part.isTime && !part.isName && !succeeded.has(part.value),
  );
  if (candidates.length === 0) return undefined;
  const remaining = new Derivations<Value>(values.length);
  for (const value of values) remaining.add(value, [value.kept ?? value.fresh, value.kept ?? value.fresh]);
  return candidates.find(
    ({ part }) => !part.isHashOfLookup && !remaining.within(part.value) && !past.isDeclared(part.value),
  );
}

/** See `Part.origin`. */
function originFor(value: Value): string {
  const { field, predecessor, source, kept = value.fresh } = value;
  if (source?.kept === kept) return originFor(source);
  if (predecessor === undefined || hasOtherForm(value, predecessor)) return newOrigin(field.id, kept);
  return originOf(predecessor.id, predecessor.part);
}

/** A copy in another form is another value: a rollback must not put it in the place of the earlier one. */
function hasOtherForm({ slot, fresh, kept = fresh }: Value, { part }: Predecessor): boolean {
  const { value: earlier, form = slot.form, recipe } = part;
  if (kept === earlier) return false;
  return form !== slot.form || recipe !== slot.recipe || kept.length !== earlier.length;
}

function recordsOf(values: readonly Value[]): Pick<Choices, "fresh" | "kept"> {
  const named = new Set(values.flatMap(({ field, fresh }) => (field.role === "name" ? fresh : [])));
  const entries = [...byField(values)].flatMap(([field, own]) => {
    if (own.every(({ isRenewed }) => isRenewed === true)) return [];
    const password = passwordOf(field);
    const parts = own.flatMap((value) => {
      const part = password.parts[value.at];
      const isName = value.isRenewed === true || named.has(value.fresh);
      return part === undefined ? [] : { ...part, origin: originFor(value), ...(isName && { isName }) };
    });
    const kept = parts.map((part, at) => ({ ...part, value: own[at]?.kept ?? part.value }));
    return [{ id: field.id, fresh: { ...password, parts }, kept: { ...password, parts: kept } }];
  });
  return {
    fresh: Object.fromEntries(entries.map(({ id, fresh }) => [id, fresh])),
    kept: Object.fromEntries(entries.map(({ id, kept }) => [id, kept])),
  };
}
