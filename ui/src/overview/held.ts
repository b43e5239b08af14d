import type { HeldObjectView } from "../../../src/dashboard/api/held-types.ts";

/**
 * Whether a prune waits for a user's confirmation. False for a leftover object, which can be confirmed but needs no
 * attention.
 */
export function isHeld({ confirmable, leftOver }: HeldObjectView): boolean {
  return confirmable && leftOver !== true;
}
