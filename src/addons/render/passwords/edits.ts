// Tells whether keeping a value would lose an edit of the way in which the chart computes it. Pure.
import { createPrivateKey } from "node:crypto";
import type { Part } from "./passwords.ts";
import type { Predecessor } from "./predecessors.ts";
import { INPUT, isPlain, type Slot } from "./shapes.ts";

/** Whether the chart no longer computes a value in the way that gave its predecessor. Another length is no such change. */
export function isEdited(slot: Slot, { part, isStored }: Predecessor): boolean {
  if (!isStored || hasSameRecipe(slot, part)) return false;
  if (!isPlain(part.form ?? "") || !isPlain(slot.form)) return hasOtherComputation(slot, part);
  return hasLostComputation(slot, part) || hasOtherCase(slot, part);
}

function hasSameRecipe({ recipe }: Slot, part: Part): boolean {
  return recipe !== undefined && recipe === part.recipe;
}

/** A record of an earlier release has a recipe, but no form. */
function hasOtherComputation({ form, recipe }: Slot, part: Part): boolean {
  if (part.form === undefined) return recipe !== part.recipe;
  return form === INPUT || form !== part.form;
}

/** An earlier release gave a recipe to computed values, and to filtered ones. */
function hasLostComputation({ form }: Slot, part: Part): boolean {
  return part.form === undefined && part.recipe !== undefined && form !== "part";
}

function hasOtherCase({ form }: Slot, part: Part): boolean {
  if (form === part.form) return false;
  return (form === "upper" && /[a-z]/.test(part.value)) || (form === "lower" && /[A-Z]/.test(part.value));
}

/** Whether a private key is followed by anything but a key of its algorithm. */
export function isOfOtherAlgorithm(fresh: string, earlier: string): boolean {
  const algorithm = algorithmOf(earlier);
  return algorithm !== undefined && algorithm !== algorithmOf(fresh);
}

/** The algorithm of a private key. Undefined for any other value. */
function algorithmOf(value: string): string | undefined {
  const text = value.startsWith("LS0tLS1CRUdJTi") ? Buffer.from(value, "base64").toString() : value;
  if (!text.includes("PRIVATE KEY-----")) return undefined;
  try {
    return createPrivateKey(text.replace(/\\n|\n\s*/g, "\n")).asymmetricKeyType;
  } catch {
    return undefined;
  }
}
