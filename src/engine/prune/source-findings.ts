// The findings for an object that may be missing from its source by accident.
import type { Found } from "./finding.ts";

/** The reason shown for a prune that is held because a file is unreadable or a package does not render. */
export function describeUnreadable(file: string): string {
  if (file === "") return "the source has an error, and may still declare this object";
  return `${file} has an error and may still declare this object: fix the file first`;
}

/** The reason shown for a prune that is held because the source directory was missing or empty. */
export const WAS_EMPTY =
  "the directory was missing or empty after it last declared this object: restore it, or confirm the deletion";

const UNTIL_FIXED = "this is fixed and the source still lacks the object";
/** The remedy for a prune that an error in the source holds. */
export const FIX_FIRST = "Fix the source first: it may still declare them.";
const CHECK_FIRST = "Check first that this is the right directory.";

/** The result for an object that an error in the source may hide. */
export function untilFixed(message: string): Found {
  return { effect: "wait", isStuck: true, message, until: UNTIL_FIXED, remedy: FIX_FIRST };
}

/** The result for an object that is missing from a directory which may be the wrong one. */
export function untilConfirmed(message: string): Found {
  return { effect: "confirm", message, remedy: CHECK_FIRST };
}
