import type { HeldObjectView } from "../../../src/dashboard/api/held-types.ts";

/**
 * Whether a prune waits for a user's confirmation. False for a `leftOver` object, which was removed from the source but is
 * listed only for information: a user may confirm its deletion, but does not have to.
 */
export function isHeld({ confirmable, leftOver }: HeldObjectView): boolean {
  return confirmable && leftOver !== true;
}
