import { formatDefault } from "../fmt/printer.ts";
import { itemsOf, type Value } from "../go/values.ts";

/** sprig's strval: returns a string unchanged, and formats any other value with `%v`. */
export function strval(value: Value): string {
  return formatDefault(value);
}

/**
 * sprig's strslice: converts a list's elements to strings, and drops nil. A value that is not a list is treated as a list
 * of one element.
 */
export function strslice(value: Value): readonly string[] {
  if (value.kind === "slice") {
    return itemsOf(value)
      .filter((item) => item.kind !== "nil")
      .map(strval);
  }
  return value.kind === "nil" ? [] : [strval(value)];
}
