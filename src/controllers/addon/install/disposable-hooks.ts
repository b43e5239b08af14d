// Decides which hook objects the removal of a package may delete. Pure.
import type { HookRef, PackageRecord } from "../../../history/index.ts";
import { groupVersionKindOf, holdsData } from "../../../object/index.ts";
import type { Situation } from "./next-step.ts";
import { hookObjectsOf, isProtectedInChart } from "./records.ts";

/**
 * Whether the removal of a package may delete a hook's object. If the package keeps running, because it is EnsureExists or a
 * workload has moved to another add-on, nothing would create the object again. Only Jobs and Pods go then.
 * An object that holds data never goes: that would need a confirmation, which hooks do not support.
 */
export function isDisposable(ref: HookRef, record: PackageRecord, situation: Situation): boolean {
  if (isProtectedInChart(ref, record)) return false;
  const keepsRunning = (record.active ?? record.next)?.isEnsureExists === true || situation.hasMovedWorkload === true;
  return keepsRunning ? ["Job", "Pod"].includes(ref.kind) : !holdsData(groupVersionKindOf(ref));
}

/** For a plan: the hook objects that a pending removal may delete, each as `Secret db`. */
export function disposableHooks(record: PackageRecord, situation: Situation): readonly string[] {
  const isCleanedUp = record.isUninstalled === true && record.owesCleanup !== true;
  if (situation.found !== undefined || !situation.isFollowing || record.isOrphaning === true || isCleanedUp) return [];
  return hookObjectsOf(record).flatMap((ref) =>
    isDisposable(ref, record, situation) ? `${ref.kind} ${ref.name}` : [],
  );
}
