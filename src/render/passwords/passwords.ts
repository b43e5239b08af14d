// The generated values of a render as they are stored, and their exchange for others. Pure.
import type { ManifestObject } from "../../manifest/index.ts";
import { type Digest, type KubeObject, maskedValuesOf, parseJson } from "../../object/index.ts";
import { mapFields } from "./fields.ts";
import { type Replacement, substitutionOf } from "./substitution.ts";

/** One generated value in a field. */
export interface Part {
  readonly value: string;
  /** See `labelOf`. Empty if the value is the whole field. */
  readonly label: string;
  /** See `Slot.recipe`. */
  readonly recipe?: Digest | undefined;
  /** The chart computes it from a looked-up field, so a user who rotates that field changes it too. */
  readonly isHashOfLookup?: boolean | undefined;
}

/** The generated values of one field. */
export interface Password {
  readonly parts: readonly Part[];
  /** The field has no other text. */
  readonly isWhole?: boolean | undefined;
  /** The chart copies the field from the live Secret, so it belongs to the cluster. */
  readonly isLookedUp?: boolean | undefined;
  /** A rollback has taken it for a password, because its render has no record of them. */
  readonly isGuessed?: boolean | undefined;
}

/** By the id of their field. */
export type Passwords = Readonly<Record<string, Password>>;

/**
 * For each of `own`, its counterpart among `others`: by label, and then by order. Undefined if parts have come and gone at
 * once, so that it is not known which is which.
 */
export function counterparts(own: readonly Part[], others: readonly Part[]): readonly (Part | undefined)[] | undefined {
  const left = [...others];
  const labelled = own.map(({ label }) => {
    const at = left.findIndex((other) => other.label === label);
    return at < 0 ? undefined : left.splice(at, 1)[0];
  });
  const missing = labelled.filter((part) => part === undefined).length;
  if (missing > 0 && left.length > 0 && missing !== left.length) return undefined;
  return labelled.map((part) => part ?? left.shift());
}

/**
 * Gives objects that have the passwords `from` those of `to`, with all copies. Also returns the passwords that they have
 * then. A field that `to` lacks changes only if it has a copy of another.
 */
export function exchanged(
  objects: readonly ManifestObject[],
  { from, to, namespace }: { readonly from: Passwords; readonly to: Passwords; readonly namespace: string },
): { readonly objects: readonly ManifestObject[]; readonly passwords: Passwords } {
  const own = new Map(Object.entries(from).map(([id, { parts }]) => [id, replacementsOf(parts, to[id]?.parts ?? [])]));
  const all = [...own.values()].flat();
  if (all.every(([before, after]) => before === after)) return { objects, passwords: from };
  const inCopy = substitutionOf(all);
  const inOwn = new Map([...own].map(([id, pairs]) => [id, substitutionOf([...pairs, ...all])]));
  const convert = (object: ManifestObject): ManifestObject => {
    // A password that a user has chosen may be an ordinary word. Only the masked fields are known to depend on it.
    const masked = new Set(maskedValuesOf(parseJson(object.initial ?? object.body) as KubeObject));
    return mapFields(object, namespace, ({ id, text, isSecret }) => {
      const isCopy = !isSecret && masked.has(Buffer.from(text, "latin1").toString()) && !id.endsWith(" metadata.name");
      return (inOwn.get(id) ?? (isCopy ? inCopy : String))(text);
    });
  };
  const passwords = Object.entries(from).map(([id, password]) => {
    const parts = password.parts.map((part) => ({ ...part, value: inOwn.get(id)?.(part.value) ?? part.value }));
    return [id, { ...password, parts }] as const;
  });
  return {
    objects: objects.map((object) => (object.kind === "CustomResourceDefinition" ? object : convert(object))),
    passwords: Object.fromEntries(passwords),
  };
}

function replacementsOf(from: readonly Part[], to: readonly Part[]): readonly Replacement[] {
  const others = counterparts(from, to) ?? [];
  return from.flatMap(({ value, recipe }, at) => {
    const other = others[at];
    // An upgrade computes such a hash again if its other input has changed, so it does not fit this version.
    const isOfOtherInput = other?.isHashOfLookup === true && recipe !== undefined && other.recipe !== recipe;
    return other === undefined || isOfOtherInput ? [] : [[value, other.value] as const];
  });
}

/** `own`, and the passwords of the fields that only earlier versions had. A later version may bring those back. */
export function withDropped(own: Passwords, earlier: Passwords = {}): Passwords {
  const dropped = Object.entries(earlier).map(([id, { isLookedUp: _, ...password }]) => [id, password] as const);
  return { ...Object.fromEntries(dropped), ...own };
}
