import type { HeldObjectView } from "../../../src/dashboard/api/held-types.ts";

/**
 * Whether a prune waits for a user's confirmation. False for a `leftOver` object: it was removed from the source, but is
 * listed only for information. A user can confirm its deletion, but does not have to.
 */
export function isHeld({ confirmable, leftOver }: HeldObjectView): boolean {
  return confirmable && leftOver !== true;
}
