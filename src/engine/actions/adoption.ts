// Decides whether an apply marks an object as adopted, which keeps it from being pruned. Pure.
import { holdsData, isPruneDisabled } from "../../object/index.ts";
import type { DesiredObject } from "../desired.ts";
import type { SetIdentity } from "../set.ts";
import type { ApplyStep } from "../step.ts";

/**
 * Whether the object existed before an add-on declared it, and so must not be deleted with the add-on. That is not the case
 * if it already had our labels, or if it was written by Keelson or by a program that Keelson replaces.
 */
export function isAdoption({ live, desired, reason }: ApplyStep, { predecessors = [] }: SetIdentity): boolean {
  if (live.isAdopted || losesProtection(live, desired)) return true;
  if (live.isFromHook === true) return false;
  const isMarked = live.applied !== undefined || live.classLabels.length > 0 || live.modeLabel !== undefined;
  const isInherited = predecessors.length > 0 && live.needsTakeover;
  return reason.kind === "adopted" && !isMarked && !isInherited;
}

/**
 * Whether a rollback removes the protection from an object with data. The source may have dropped the object while it was
 * protected. The end of the rollback would then delete it.
 */
function losesProtection(live: ApplyStep["live"], { isRestored, ref, manifest }: DesiredObject): boolean {
  const isProtected = live.isPruneDisabled || live.modeLabel === "EnsureExists";
  return (
    isRestored === true &&
    isProtected &&
    !isPruneDisabled(manifest.annotations) &&
    (holdsData(ref) || ref.kind === "Secret")
  );
}
