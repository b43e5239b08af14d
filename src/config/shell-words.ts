import { split } from "shlex";
import { malformed, ok, type Parsed } from "./settings-values.ts";

/** Splits a line into words like a POSIX shell, with quotes and backslashes but without expansions. */
export function splitShellWords(line: string): Parsed<readonly string[]> {
  try {
    return ok(split(line));
  } catch {
    return malformed("a quote is not closed, or it ends in a backslash");
  }
}
