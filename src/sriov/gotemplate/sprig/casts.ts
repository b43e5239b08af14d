import { parseFloat64, parseInteger } from "../go/number-text.ts";
import type { Value } from "../go/values.ts";

/** sprig's numeric conversions never fail: a value that cannot be converted becomes 0. */

const MIN_INT64 = -(1n << 63n);
const LIMIT_INT64 = 2 ** 63;

/**
 * Converts a value to int64. Floats are truncated, strings are parsed with Go's base prefixes, booleans become 0 or 1, and
 * everything else becomes 0.
 */
export function toInteger(value: Value): bigint {
  switch (value.kind) {
    case "int":
      return BigInt.asIntN(64, value.value);
    case "float64":
      return truncated(value.value);
    case "bool":
      return value.value ? 1n : 0n;
    case "string":
      return parseInteger(withoutZeroDecimals(value.value)) ?? 0n;
    default:
      return 0n;
  }
}

/** Converts a value to float64. Strings are parsed, booleans become 0 or 1, and other non-numbers become 0. */
export function toFloat(value: Value): number {
  switch (value.kind) {
    case "int":
      return Number(value.value);
    case "float64":
      return value.value;
    case "bool":
      return value.value ? 1 : 0;
    case "string":
      return parseFloat64(value.value) ?? 0;
    default:
      return 0;
  }
}

/** Truncates a float to int64. A value outside the int64 range gives the smallest int64, as in Go on amd64. */
function truncated(value: number): bigint {
  return value >= -LIMIT_INT64 && value < LIMIT_INT64 ? BigInt(Math.trunc(value)) : MIN_INT64;
}

/** Turns `8.00` into `8`, and leaves `8.05` unchanged. */
function withoutZeroDecimals(text: string): string {
  return text.replace(/\.0+$/, "");
}
