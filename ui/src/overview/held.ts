import type { HeldObjectView } from "../../../src/dashboard/api/held-types.ts";

/** Whether a prune waits for a user. A leftover object can be confirmed too, but does not need attention. */
export function isHeld({ confirmable, leftOver }: HeldObjectView): boolean {
  return confirmable && leftOver !== true;
}
