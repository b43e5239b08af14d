// Chooses the value that each generated field of a new render keeps. Pure.
import { isKeyOfCertificate } from "../certificates.ts";
import { type Output, textsOf } from "./fields.ts";
import { counterparts, type Part, type Password, type Passwords } from "./passwords.ts";
import { isWhole, labelOf, type Shape, type Shapes, type Slot, valuesIn, wholeSlot } from "./shapes.ts";
import { type Replacement, substitutionOf } from "./substitution.ts";

/** What a field has had so far. */
export interface Earlier {
  readonly text?: string | undefined;
  /** Counts only if `text` has its values, or is unknown. */
  readonly stored?: Password | undefined;
}

/** A field that cannot keep its values without losing an edit, or without contradicting another field. */
export interface Obstacle {
  readonly id: string;
  readonly cause: "edited" | "ambiguous" | "new" | "merged" | "unknown";
}

/** The value to keep. Undefined if the new one stays. */
type Choice = string | Pick<Obstacle, "cause"> | undefined;

/** One generated value of the new render, with its predecessor. */
interface Candidate {
  readonly id: string;
  readonly shape: Shape;
  readonly slot: Slot;
  readonly fresh: Part;
  readonly earlier: Part | undefined;
  /** It is known how the predecessor was computed. */
  readonly isStored: boolean;
}

/** The generated values that a render has. Certificates and their keys are left out, unless the chart looks them up. */
export function passwordsIn({ objects, hooks, namespace }: Output, shapes: Shapes): Passwords {
  const all = [...hooks, ...objects];
  const texts = textsOf(
    all.filter(({ kind }) => kind !== "CustomResourceDefinition"),
    namespace,
  );
  const entries = [...shapes].flatMap(([id, shape]) => {
    const text = texts.get(id);
    if (text === undefined || shape.kind === "checksum" || (!shape.isLookedUp && isKeyOfCertificate(text, all)))
      return [];
    const password = passwordOf(text, shape.slots) ?? passwordOf(text, [wholeSlot(shape.recipe)]);
    return password === undefined
      ? []
      : [[id, { ...password, ...(shape.isLookedUp && { isLookedUp: true }) }] as const];
  });
  return Object.fromEntries(entries);
}

function passwordOf(text: string, slots: readonly Slot[]): Password | undefined {
  const values = valuesIn(text, slots);
  const parts = slots.map((slot, at) => ({
    value: values?.[at] ?? "",
    label: labelOf(slot),
    recipe: slot.recipe,
    ...(slot.followsLookup && slot.recipe !== undefined && { isHashOfLookup: true }),
  }));
  return values && { parts, ...(isWhole(slots) && { isWhole: true }) };
}

/** The passwords `fresh` of a new render, each with its earlier value if it has one. */
export function keptPasswords(
  fresh: Passwords,
  shapes: Shapes,
  earlierOf: (id: string) => Earlier,
): { readonly passwords: Passwords; readonly obstacles: readonly Obstacle[] } {
  const obstacles: Obstacle[] = [];
  const candidates = [...shapes].flatMap(([id, shape]) => {
    const found = fresh[id] === undefined ? [] : candidatesOf({ id, shape, own: fresh[id] }, earlierOf(id));
    if (found === undefined) obstacles.push({ id, cause: "ambiguous" });
    return found ?? [];
  });
  const chosen = new Map<Part, string>();
  const decided: Candidate[] = [];
  for (const candidate of candidates.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const choice = choose(candidate, decided, chosen);
    if (typeof choice === "object") obstacles.push({ id: candidate.id, cause: choice.cause });
    const value = typeof choice === "object" ? candidate.earlier?.value : choice;
    if (value === undefined) continue;
    chosen.set(candidate.fresh, value);
    decided.push(candidate);
  }
  const all = substitutionOf([...chosen].map(([{ value }, kept]) => [value, kept]));
  const passwords = Object.entries(fresh).map(([id, password]) => {
    const parts = password.parts.map((part) => ({ ...part, value: chosen.get(part) ?? all(part.value) }));
    return [id, { ...password, parts }] as const;
  });
  return { passwords: Object.fromEntries(passwords), obstacles };
}

function candidatesOf(
  { id, shape, own }: { readonly id: string; readonly shape: Shape; readonly own: Password },
  { text, stored }: Earlier,
): readonly Candidate[] | undefined {
  const slots = own.isWhole === true && !isWhole(shape.slots) ? [wholeSlot(shape.recipe)] : shape.slots;
  const isStored = stored?.parts.every(({ value }) => text?.includes(value) ?? true) === true;
  const parts = isStored ? stored.parts : text ? passwordOf(text, slots)?.parts : [];
  const others = parts && counterparts(own.parts, parts);
  return others?.flatMap((earlier, at) => {
    const [slot, fresh] = [slots[at], own.parts[at]];
    return slot === undefined || fresh === undefined ? [] : { id, shape, slot, fresh, earlier, isStored };
  });
}

/** A value comes before those that are computed from it, and one that is in use before a new copy of it. */
function rankOf({ shape, slot, earlier }: Candidate): number {
  if (shape.isLookedUp) return 0;
  const isComputed = slot.recipe !== undefined || slot.mayHaveInput;
  return 1 + 4 * Number(isComputed) + 2 * Number(slot.isEncoded) + Number(earlier === undefined);
}

function choose(candidate: Candidate, decided: readonly Candidate[], chosen: ReadonlyMap<Part, string>): Choice {
  const { shape, slot, fresh, earlier } = candidate;
  if (shape.isLookedUp) return earlier?.value ?? fresh.value;
  const sources = decided.filter((each) => each.shape.isLookedUp || !slot.followsLookup);
  const replacements = sources.map((each): Replacement => [each.fresh.value, chosen.get(each.fresh) ?? ""]);
  const hasReplaced = replacements.some(([from, to]) => from !== to);
  if (slot.followsLookup && !hasReplaced) return undefined;
  const original = sources.find((each) => each.fresh.value === fresh.value);
  const copy = substitutionOf(replacements)(fresh.value);
  if (original !== undefined)
    return original.shape.isLookedUp || (earlier?.value ?? copy) === copy ? copy : { cause: "merged" };
  // A random value in another object, such as a restart annotation, is no password.
  if (shape.kind !== "secret" && slot.recipe === undefined) return undefined;
  return chooseOwn(candidate, copy, hasReplaced);
}

/** For a value that is no plain copy of another. `copy` is the new value with the kept ones in it. */
function chooseOwn({ shape, slot, fresh, earlier, isStored }: Candidate, copy: string, hasReplaced: boolean): Choice {
  const isComparable = isStored && shape.recipe !== undefined;
  if (earlier !== undefined && isComparable && earlier.recipe === fresh.recipe) return earlier.value;
  if (copy !== fresh.value) return copy;
  if (earlier === undefined) return fresh.recipe !== undefined && hasReplaced ? { cause: "new" } : undefined;
  if (isComparable) return { cause: "edited" };
  return slot.mayHaveInput && earlier.value !== fresh.value ? { cause: "unknown" } : earlier.value;
}
