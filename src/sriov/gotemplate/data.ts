import { boolOf, floatOf, intOf, itemsOf, mapOf, NIL, sliceOf, stringOf, type Value } from "./go/values.ts";

/**
 * The JSON-like input of a template. Whole numbers within int64 and bigints become Go ints, and other numbers float64.
 * An undefined property counts as absent.
 */
export type TemplateData =
  | null
  | boolean
  | number
  | bigint
  | string
  | readonly TemplateData[]
  | { readonly [key: string]: TemplateData | undefined };

const INT64_LIMIT = 2 ** 63;

/** Copies data into Go values, so that `set` and `merge` in a template never modify the caller's objects. */
export function toGo(data: TemplateData): Value {
  switch (typeof data) {
    case "boolean":
      return boolOf(data);
    case "bigint":
      return intOf(data);
    case "string":
      return stringOf(data);
    case "number":
      return numberToGo(data);
    default:
      return data === null ? NIL : containerToGo(data);
  }
}

function numberToGo(value: number): Value {
  if (Number.isSafeInteger(value)) return intOf(value);
  if (!Number.isInteger(value) || Math.abs(value) > INT64_LIMIT) return floatOf(value);
  // Above 2^53, JavaScript prints a number with rounded digits: 2 ** 60 is 1152921504606846976, but prints as
  // 1152921504606847000. Use the printed digits, because they are the digits that the data's author wrote. Rounding can
  // push a number out of the int64 range, as it does for -(2 ** 63). Such a number becomes a float.
  const shown = BigInt(String(value));
  return shown === BigInt.asIntN(64, shown) ? intOf(shown) : floatOf(value);
}

function containerToGo(data: readonly TemplateData[] | { readonly [key: string]: TemplateData | undefined }): Value {
  if (isList(data)) return sliceOf(data.map(toGo));
  const entries = new Map<string, Value>();
  for (const [key, value] of Object.entries(data)) {
    if (value !== undefined) entries.set(key, toGo(value));
  }
  return mapOf(entries);
}

/** A type guard for lists. Needed because Array.isArray does not narrow readonly arrays. */
function isList(data: readonly TemplateData[] | object): data is readonly TemplateData[] {
  return Array.isArray(data);
}

/** Converts a Go value to JSON-like data. Integers beyond the safe integer range become bigints. */
export function fromGo(value: Value): TemplateData {
  switch (value.kind) {
    case "nil":
      return null;
    case "bool":
    case "string":
    case "float64":
      return value.value;
    case "int":
      return integerFromGo(value.value);
    case "slice":
      return itemsOf(value).map(fromGo);
    case "map":
      return Object.fromEntries([...value.entries].map(([key, item]) => [key, fromGo(item)]));
    case "object":
      return value.text;
    case "complex128":
      return [value.real, value.imaginary];
  }
}

function integerFromGo(value: bigint): number | bigint {
  const narrow = Number(value);
  return Number.isSafeInteger(narrow) ? narrow : value;
}
