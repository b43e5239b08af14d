import type { HeldObjectView } from "../../../src/dashboard/api/types.ts";

/** Whether a delete waits for a person: what is left over does not, though somebody may confirm it. */
export function isHeld({ confirmable, leftOver }: HeldObjectView): boolean {
  return confirmable && leftOver !== true;
}
