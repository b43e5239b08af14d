// Decides whether an apply marks an object as adopted, which keeps it from being pruned. Pure.
import { isProtecting } from "../../manifest/index.ts";
import { holdsData } from "../../object/index.ts";
import type { DesiredObject } from "../desired.ts";
import { isMarkedToStay } from "../live/record.ts";
import type { SetIdentity } from "../set.ts";
import type { ApplyStep } from "../step.ts";

/**
 * Whether the apply must mark the object as adopted. An adopted object existed before an add-on declared it, so it must not
 * be deleted with the add-on. An existing object is not marked in these cases:
 * - It already has our labels.
 * - Keelson wrote it, or a program that Keelson replaces did.
 */
export function isAdoption({ live, desired, reason }: ApplyStep, { predecessors = [] }: SetIdentity): boolean {
  if (live.isAdopted || losesProtection(live, desired)) return true;
  if (live.isFromHook === true) return false;
  const isMarked = live.applied !== undefined || live.classLabels.length > 0 || live.modeLabel !== undefined;
  const isInherited = predecessors.length > 0 && live.needsTakeover;
  return reason.kind === "adopted" && !isMarked && !isInherited;
}

/**
 * Whether a rollback would remove a prune protection that must last. For example, a user protects an object, removes its
 * manifest from the source, and then rolls back to a revision without the protection. When the rollback ends, the object has
 * neither a manifest nor protection, and would be pruned. A CRD, Namespace, volume or Secret counts even while it is declared.
 */
function losesProtection(
  live: ApplyStep["live"],
  { isRestored, isOnlyRestored, ref, manifest }: DesiredObject,
): boolean {
  return (
    isRestored === true &&
    isMarkedToStay(live) &&
    !isProtecting(manifest) &&
    (isOnlyRestored === true || holdsData(ref) || ref.kind === "Secret")
  );
}
