import { isHeld, type Kept } from "../../../converge/index.ts";
import { type Digest, digestOf } from "../../../object/index.ts";
import type { HeldObject, HeldReport } from "./status-reports.ts";

/** Objects that are shown; the digest always covers all. */
const SHOWN = 500;

/**
 * The digest of what `prune --confirm` would release: group-kind, namespace, name and uid of every confirmable object.
 * Undefined where there is none. A list that has changed has another digest, so a confirmation never covers more than a
 * person saw.
 */
export function heldDigest(kept: readonly Kept[]): Digest | undefined {
  const held = kept.filter(({ isConfirmable }) => isConfirmable).map(toConfirm);
  return held.length === 0 ? undefined : digestOf(held.sort());
}

/** Who confirms a Namespace confirms what is in it, too. */
function toConfirm({ live, filter, reason }: Kept): readonly string[] {
  return filter === "holds-others" ? [live.key, live.uid, reason] : [live.key, live.uid];
}

function urgencyOf(kept: Kept): number {
  return isHeld(kept) ? 0 : kept.isConfirmable ? 1 : 2;
}

/** What prune keeps, for people. */
export function heldReport(kept: readonly Kept[]): HeldReport {
  const digest = heldDigest(kept);
  const inOrder = [...kept].sort((a, b) => urgencyOf(a) - urgencyOf(b));
  const objects = inOrder.slice(0, SHOWN).map(
    ({ live, reason, isConfirmable, isLeftOver }): HeldObject => ({
      object: live.ref,
      uid: live.uid,
      reason,
      confirmable: isConfirmable,
      ...(isLeftOver === true ? { leftOver: true } : {}),
    }),
  );
  return digest === undefined ? { objects } : { digest, objects };
}
