import type { KeelsonError } from "../base/errors/index.ts";
import { addonOf } from "../kubernetes/manifest/index.ts";
import { describeRef } from "../kubernetes/object/index.ts";
import type { EngineStatus } from "./engine-types.ts";
import type { Failure } from "./failures.ts";
import { conflictOf, type ManagerConflict } from "./manager-conflicts.ts";
import type { Objects } from "./objects.ts";
import type { Plan } from "./plan.ts";

/** Computes a set's status. The cost does not depend on the number of objects that are in sync. Has no side effects. */
export function engineStatus(
  plan: Plan,
  of: {
    readonly isSynced: boolean;
    readonly isReachable: boolean;
    readonly unavailable: ReadonlyMap<string, KeelsonError>;
    readonly objects: Objects;
    /** Monotonic milliseconds. */
    readonly now: number;
  },
): EngineStatus {
  const { isSynced, isReachable, unavailable, objects, now } = of;
  const { steps, kept, waiting, paused, blocked, converged, unknown } = plan;
  const failures = new Map<string, Failure>();
  for (const { key, failure } of objects.failed) if (failure !== undefined) failures.set(key, failure);
  const conflicts = new Map<string, ManagerConflict>();
  for (const { key, contest } of objects.contested) {
    const conflict = conflictOf(contest, now);
    if (conflict !== undefined) conflicts.set(key, conflict);
  }
  return {
    isSynced,
    isReachable,
    desired: objects.desired.objects.size,
    converged,
    pending: steps.length + unknown,
    unsettled: unknown + steps.filter(({ key }) => !failures.has(key) && !conflicts.has(key)).length,
    deleting: steps.flatMap(({ kind, key }) => (kind === "delete" ? key : [])),
    blocked,
    failures,
    conflicts,
    kept,
    waiting,
    paused,
    remarks: objects.desired.remarks,
    unavailable,
  };
}

/** The warnings about returning installers and expanded claims, and those that were `read`, each with its add-on. */
export function fieldWarnings(
  objects: Objects,
  read: readonly (readonly [key: string, text: string])[],
): readonly (readonly [string, string])[] {
  const found = [...read];
  for (const { key, live } of objects.all)
    for (const text of [live?.installers ?? [], live?.largerSize ?? []].flat()) found.push([key, text]);
  return found.sort().flatMap(([key, text]) => {
    const desired = objects.get(key)?.desired;
    return desired === undefined ? [] : [[addonOf(desired.manifest), `${describeRef(desired.ref)}: ${text}`] as const];
  });
}
