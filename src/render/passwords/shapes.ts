// Compares probes to find where in a field the generated values are, and reads them from a real text. Pure.
import { type Digest, digestOf } from "../../object/index.ts";
import { type Field, fieldsOf, type Output, textsOf } from "./fields.ts";
import { lookupMarkerOf, markerOf } from "./probe.ts";
import { encodingsOf, literal } from "./substitution.ts";

/** The place of one generated value in a field. */
export interface Slot {
  /** The declared text between it and its neighbours. */
  readonly before: string;
  readonly after: string;
  /** Set if the chart computes it from a generated value, as with a hash. It changes if an edit changes that computation. */
  readonly recipe?: Digest | undefined;
  /** It is a random value, or its hash or encoding, with no other input. */
  readonly isEncoded: boolean;
  /** It depends on a looked-up field, and on no random function. */
  readonly followsLookup: boolean;
  readonly isSalted: boolean;
  /** It may also depend on declared input, so that keeping it could lose an edit. */
  readonly mayHaveInput: boolean;
}

/** A field with generated values. */
export interface Shape {
  readonly slots: readonly Slot[];
  /**
   * - `secret`: the data of a Secret.
   * - `hash`: a value in another object that has to agree with a password.
   * - `checksum`: it makes Pods restart when their configuration changes.
   */
  readonly kind: "secret" | "hash" | "checksum";
  /** The chart copies the whole field from the live Secret. */
  readonly isLookedUp: boolean;
  /** The recipe of the whole field. Undefined if the chart could not be probed. */
  readonly recipe: Digest | undefined;
}

/** By the id of the field. */
export type Shapes = ReadonlyMap<string, Shape>;

/** `random` differs from `base` in the marker of the random functions, and `lookedUp` in that of `lookup`. */
export interface Probes {
  readonly base: Output;
  readonly random: Output;
  readonly lookedUp?: Output | undefined;
  /** The chart fails with markers, so these are two ordinary renders. They show which words are generated, but not how. */
  readonly isInexact?: boolean;
}

const TOKEN = /[A-Za-z0-9]+(?:={1,2}(?![A-Za-z0-9]))?|[^A-Za-z0-9]/g;
const VALUE = "(-----BEGIN[^]+?-----END[A-Z ]+-----|[^\\r\\n]+?)";
const CHECKSUM = /sum|hash|sha\d|digest/i;
const ENCODED_MARKERS: readonly string[] = encodingsOf(markerOf("q")).slice(1);
const SALTED_MARKER = `salted${Buffer.from(markerOf("q")).toString("hex")}`;
const BCRYPT = /\$2[aby]\$\d\d\$/;
/** Two random values do not have this many characters in common at their start or end. */
const SHARED_LENGTH = 5;

/** The shapes of all fields that have to keep their generated values. */
export function shapesOf({ base, random, lookedUp = base, isInexact = false }: Probes): Shapes {
  const all = ({ objects, hooks }: Output) =>
    [...hooks, ...objects].filter(({ kind }) => kind !== "CustomResourceDefinition");
  const [randoms, lookups] = [random, lookedUp].map((each) => textsOf(all(each), each.namespace));
  const shapes = new Map<string, Shape>();
  for (const field of all(base).flatMap((object) => fieldsOf(object, base.namespace))) {
    const { id, text } = field;
    const [other = text, looked = text] = [randoms?.get(id), lookups?.get(id)];
    if (other === text && looked === text) continue;
    const slots = isInexact ? inexactSlots(text, other) : slotsOf(text, other, looked);
    const kind = isInexact && text.includes("CERTIFICATE-----") ? undefined : kindOf(field, slots);
    const recipe = isInexact ? undefined : digestOf(text);
    if (kind !== undefined) shapes.set(id, { slots, kind, recipe, isLookedUp: text === lookupMarkerOf(id, "q") });
  }
  return shapes;
}

/** Undefined for a field that is generated again, such as a restart annotation, or that only has copies. */
function kindOf({ id, path, isSecret }: Field, slots: readonly Slot[]): Shape["kind"] | undefined {
  if (isSecret) return "secret";
  const computed = slots.filter(({ recipe }) => recipe !== undefined);
  if (computed.some(({ isSalted }) => isSalted)) return "hash";
  if (id.startsWith("ConfigMap/") && path[0] === "data") return computed.length > 0 ? "hash" : undefined;
  return CHECKSUM.test(String(path.at(-1))) && computed.some((slot) => !slot.followsLookup) ? "checksum" : undefined;
}

function slotsOf(base: string, random: string, lookedUp: string): readonly Slot[] {
  const [own = [], randoms = [], lookups = []] = [base, random, lookedUp].map((text) => text.match(TOKEN) ?? []);
  if (own.length !== randoms.length || own.length !== lookups.length)
    return [{ ...wholeSlot(digestOf(base)), followsLookup: base === random }];
  const texts = [""];
  const slots = own.flatMap((word, at) => {
    const followsLookup = word === randoms[at];
    const other = (followsLookup ? lookups[at] : randoms[at]) ?? word;
    const [prefix, suffix] = word === other ? [word, undefined] : (aroundMarker(word, other) ?? ["", ""]);
    texts.push(texts.pop() + prefix);
    if (suffix === undefined) return [];
    texts.push(suffix);
    const isEncoded = ENCODED_MARKERS.includes(word);
    const recipe = isEncoded || aroundMarker(word, other) !== undefined ? undefined : digestOf(word);
    const mayHaveInput = recipe !== undefined && word !== SALTED_MARKER;
    return { recipe, isEncoded, followsLookup, isSalted: word.startsWith("salted"), mayHaveInput };
  });
  return slots.map((slot, at) => ({ ...slot, before: texts[at] ?? "", after: texts[at + 1] ?? "" }));
}

/** The declared start and end of a word that has a marker in it. Undefined if the word was computed from one. */
function aroundMarker(word: string, other: string): readonly [string, string] | undefined {
  const differing = [...word].flatMap((character, at) => (character === other[at] ? [] : at));
  if (word.length !== other.length || !differing.every((at) => /^qz$/i.test(`${word[at]}${other[at]}`)))
    return undefined;
  return [word.slice(0, differing[0]), word.slice((differing.at(-1) ?? 0) + 1)];
}

function inexactSlots(base: string, other: string): readonly Slot[] {
  const [own = [], others = []] = [base, other].map((text) => text.match(TOKEN) ?? []);
  if (base.startsWith("-----BEGIN")) return [wholeSlot(undefined)];
  if (own.length !== others.length || BCRYPT.test(base)) {
    const hasSharedText = other.startsWith(base.slice(0, SHARED_LENGTH)) || other.endsWith(base.slice(-SHARED_LENGTH));
    return [{ ...wholeSlot(undefined), mayHaveInput: hasSharedText || BCRYPT.test(base) }];
  }
  const masked = (marker: string): string => own.map((word, at) => (word === others[at] ? word : marker)).join("");
  return slotsOf(masked(markerOf("q")), masked(markerOf("z")), masked(markerOf("q")));
}

/** The slot of a field that is one generated value. */
export function wholeSlot(recipe: Digest | undefined): Slot {
  const mayHaveInput = recipe !== undefined;
  return { before: "", after: "", recipe, isEncoded: false, followsLookup: false, isSalted: false, mayHaveInput };
}

/** Whether a field has nothing but one generated value. */
export function isWhole(slots: readonly Slot[]): boolean {
  return slots.length === 1 && slots.every(({ before, after }) => before === "" && after === "");
}

/** The word before a slot, such as the name of a setting. It identifies the slot if a version adds or moves others. */
export function labelOf({ before }: Slot): string {
  return /[\w.-]*[^\w\n]*$/.exec(before.slice(-80))?.[0] ?? "";
}

/** The values that a text has in these slots. Undefined if one of them cannot be told from the text around it. */
export function valuesIn(text: string, slots: readonly Slot[]): readonly string[] | undefined {
  if (isWhole(slots)) return [text];
  const exact = slots.map(({ before, after }, at) => {
    const [start, end] = [before.replace(/^.*\n/s, ""), after.replace(/\n.*/s, "")];
    const [isFirst, isLast] = [at === 0 || start !== before, at === slots.length - 1 || end !== after];
    return `(?<=${isFirst ? "^" : ""}${literal(start)})${VALUE}(?=${literal(end)}${isLast ? "$" : ""})`;
  });
  // An edit may have changed the rest of the line.
  const near = slots.map(
    (slot) => `(?<=${literal(labelOf(slot)) || "^"})${VALUE}(?=${literal(/^\W/.exec(slot.after)?.[0] ?? "") || "$"})`,
  );
  const values = slots.map((_, at) => valueAt(text, exact, at) ?? valueAt(text, near, at));
  return values.every((value) => value !== undefined) ? values : undefined;
}

/** Slots with the same surroundings get the matches in their order. */
function valueAt(text: string, patterns: readonly string[], at: number): string | undefined {
  const alike = patterns.flatMap((pattern, index) => (pattern === patterns[at] ? index : []));
  const matches = text.match(new RegExp(patterns[at] ?? "", "gm")) ?? [];
  return matches.length === alike.length ? matches[alike.indexOf(at)] : undefined;
}
