// What the operators of a variable do, as in github.com/fluxcd/pkg/envsubst. Lengths and offsets count bytes.
import { KeelsonError } from "../../../base/errors/index.ts";
import { isDefault } from "./syntax.ts";

/** No object that the API server accepts has a longer text. Nested replacements could otherwise exhaust the memory. */
const MAX_LENGTH = 3 * 1024 * 1024;

type Operator = (value: string, first: string, second: string | undefined) => string;

const OPERATORS: Readonly<Record<string, Operator>> = {
  length: (value) => String(Buffer.byteLength(value)),
  ",": (value) => value.replace(/^./su, lower),
  ",,": (value) => value.replace(/./gsu, lower),
  "^": (value) => value.replace(/^./su, upper),
  "^^": (value) => value.replace(/./gsu, upper),
  ":": substring,
  "#": (value, pattern) => withoutPrefix(value, pattern, 0),
  "##": (value, pattern) => withoutPrefix(value, pattern, -1),
  "%": (value, pattern) => reversed(withoutPrefix(reversed(value), reversed(pattern), 0)),
  "%%": (value, pattern) => reversed(withoutPrefix(reversed(value), reversed(pattern), -1)),
  "/": (value, old, next = "") => value.replace(old, () => next),
  "//": (value, old, next = "") => {
    const parts = old === "" ? ["", ...value, ""] : value.split(old);
    requireShort(parts.length * next.length);
    return parts.join(next);
  },
  "/#": (value, old, next) => (next !== undefined && value.startsWith(old) ? next + value.slice(old.length) : value),
  "/%": (value, old, next) =>
    next !== undefined && value.endsWith(old) ? value.slice(0, value.length - old.length) + next : value,
};

/** The result of an operator for a variable's value. */
export function applyOperator(operator: string, value: string, operands: readonly string[]): string {
  if (isDefault(operator)) return value || operands.join("");
  return OPERATORS[operator]?.(value, operands[0] ?? "", operands[1]) ?? value;
}

/**
 * Makes a text of each item, and stops as soon as they are too long together.
 *
 * @throws KeelsonError `LimitExceeded`
 */
export function boundedTexts<T, Text extends string | undefined>(
  items: readonly T[],
  textOf: (item: T) => Text,
): readonly Text[] {
  let length = 0;
  return items.map((item) => {
    const text = textOf(item);
    length += text?.length ?? 0;
    requireShort(length);
    return text;
  });
}

function requireShort(length: number): void {
  if (length > MAX_LENGTH)
    throw new KeelsonError("LimitExceeded", "the variables make a text longer than 3 MiB: shorten their values");
}

/** Go maps each character to one character. */
function lower(character: string): string {
  return [...character.toLowerCase()][0] ?? character;
}

function upper(character: string): string {
  const mapped = character.toUpperCase();
  return [...mapped].length === 1 ? mapped : character;
}

function reversed(text: string): string {
  return [...text].reverse().join("");
}

function substring(value: string, offset: string, length: string | undefined): string {
  if (![offset, length ?? "0"].every((each) => /^[-+]?\d+$/.test(each))) return value;
  const rest = Buffer.from(value).subarray(Number(offset));
  return rest.subarray(0, length === undefined ? undefined : Number(length)).toString();
}

/** Removes the shortest (0) or the longest (-1) prefix that is not empty and matches a shell pattern. */
function withoutPrefix(value: string, pattern: string, which: 0 | -1): string {
  const characters = [...value];
  let ends = [0];
  for (const [term] of pattern.matchAll(/\[\^?(?:\\.|[^\\\]])*\]|\\.|./gsu)) {
    const [first] = ends;
    if (first === undefined) return value;
    ends =
      term === "*"
        ? Array.from({ length: characters.length - first + 1 }, (_, at) => first + at)
        : ends.filter((end) => end < characters.length && matches(term, characters[end] ?? "")).map((end) => end + 1);
  }
  return characters.slice(ends.filter((end) => end > 0).at(which) ?? 0).join("");
}

const RANGE = /(\\.|[^\\\]-])(?:-(\\.|[^\\\]-]))?/gsu;

/** A malformed term matches nothing. */
function matches(term: string, character: string): boolean {
  if (term === "?") return true;
  const codeOf = (text: string): number => text.replace(/^\\(?=.)/su, "").codePointAt(0) ?? 0;
  if (!term.startsWith("[")) return term !== "\\" && codeOf(term) === codeOf(character);
  const isNegated = term.startsWith("[^");
  const ranges = term.slice(isNegated ? 2 : 1, -1);
  if (ranges === "" || ranges.replace(RANGE, "") !== "") return false;
  const isInRange = ([, low = "", high = low]: readonly string[]): boolean =>
    codeOf(low) <= codeOf(character) && codeOf(character) <= codeOf(high);
  return [...ranges.matchAll(RANGE)].some(isInRange) !== isNegated;
}
