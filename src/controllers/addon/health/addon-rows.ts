// Computes the health of whole add-ons from the engine's state of each object (its row). Makes no API requests.

import type { Clock } from "../../../async/index.ts";
import type { DesiredObject, DesiredSet, ObjectRow } from "../../../engine/index.ts";
import { type Engine, isHeld, readinessIn } from "../../../engine/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import type { ObjectRef } from "../../../object/index.ts";
import { describeRef } from "../../../object/index.ts";
import type { DirectoryEvidence } from "../candidates/directory-evidence.ts";
import type { AddonSnapshot, Pipeline } from "../candidates/pipeline.ts";
import { addonsOfSnapshot } from "../candidates/rules.ts";
import { addonAt } from "../state/addon.ts";
import type { Decided } from "../versions/desired.ts";
import { isVersioned } from "../versions/digests.ts";
import { failureText } from "./failure-text.ts";
import { workloadResource } from "./workload-pods.ts";

/** The engine's state of an object that is in the desired set. */
export type DesiredRow = ObjectRow & { readonly desired: DesiredObject };

/** Why an add-on is not in sync and ready. */
export interface Unready {
  readonly reason: string;
  /** True if the cause can go away without any action by the engine or a user. */
  readonly isTemporary: boolean;
  /** The object that the reason names. */
  readonly ref?: ObjectRef;
}

/** Groups the engine's state of each desired object by add-on. */
export function rowsByAddon(engine: Pick<Engine, "objects">): ReadonlyMap<string, readonly DesiredRow[]> {
  const groups = new Map<string, DesiredRow[]>();
  for (const row of engine.objects) {
    if (!isDesired(row)) continue;
    const addon = addonOf(row.desired.manifest);
    const rows = groups.get(addon) ?? [];
    if (rows.push(row) === 1) groups.set(addon, rows);
  }
  return groups;
}

/**
 * The most serious reason for which one of the objects is not applied or not ready. Drift does not count.
 *
 * @param countsAsReady returns true for an applied object that is to be treated as ready despite its status
 */
export function unreadyIn(
  rows: readonly DesiredRow[],
  countsAsReady: (row: DesiredRow) => boolean = () => false,
): Unready | undefined {
  const found = rows.flatMap((row) => unreadyObject(row, countsAsReady) ?? []);
  return (
    found.find(({ isTemporary }) => !isTemporary) ?? found.find(({ ref }) => ref && workloadResource(ref)) ?? found[0]
  );
}

/** The add-ons that have an object which waits for a dependency. */
export function delayedAddons({ delayed }: DesiredSet): ReadonlySet<string> {
  return new Set([...(delayed?.values() ?? [])].map(({ manifest }) => addonOf(manifest)));
}

/**
 * Whether a rollback to a version with these objects would restore anything. False if they are all CRDs or EnsureExists
 * objects, which a rollback never changes. Such a rollback would only delete the objects that later versions added.
 */
export function isRestorable(rows: readonly DesiredRow[]): boolean {
  return rows.some(({ desired: { ref, mode } }) => isVersioned({ kind: ref.kind, mode }));
}

/**
 * The add-ons whose health cannot be judged, because some of their objects are missing from the desired set:
 * - packages that are not installed yet
 * - removed add-ons whose prune is paused or held
 * - the {@link partlyHiddenAddons}
 */
export function incompleteAddons(
  engine: Pick<Engine, "plan">,
  directory: AddonSnapshot,
): Pick<ReadonlySet<string>, "has"> {
  const { snapshot, packages } = directory;
  const hidden = partlyHiddenAddons(engine, directory);
  // List the add-ons lazily. That iterates over all objects, and most health checks do not need the list.
  let declared: ReadonlySet<string> | undefined;
  const isDeclared = (addon: string): boolean => {
    declared ??= addonsOfSnapshot(snapshot, packages);
    return declared.has(addon);
  };
  const unrendered = packages.filter(({ rendered, state }) => rendered === undefined && state !== "unmanaged");
  const isHeldBack = (addon: string): boolean =>
    engine.plan().kept.some((each) => each.addon === addon && (each.filter === "paused" || isHeld(each)));
  return {
    has: (addon) =>
      unrendered.some(({ name }) => name === addon) || hidden.has(addon) || (!isDeclared(addon) && isHeldBack(addon)),
  };
}

/**
 * The add-ons that are partly hidden by an invalid or empty file: one of their objects exists in the cluster, but is missing
 * from the source because of that file. The remaining objects are not enough to show that such an add-on is healthy.
 */
export function partlyHiddenAddons(
  engine: Pick<Engine, "plan">,
  { snapshot, packages }: AddonSnapshot,
): Pick<ReadonlySet<string>, "has"> {
  // Computing the engine's plan runs all prune rules, so do it only when a caller asks about an add-on with an invalid or
  // empty file.
  let hidden: ReadonlySet<string | undefined> | undefined;
  const faulty = [
    ...snapshot.problems.map(({ file, addon }) => addon ?? addonAt(file, packages)),
    ...[...snapshot.blank].map((file) => addonAt(file, packages)),
  ];
  return {
    has(addon) {
      if (!faulty.includes(addon)) return false;
      hidden ??= new Set(
        engine.plan().kept.flatMap((each) => (each.isHidden && each.live.hasApplyEntry ? [each.addon] : [])),
      );
      // If a missing object's add-on is unknown, assume that it belongs to `addon`. The add-on is unknown if the object's
      // plain manifest became invalid while no daemon was running.
      return hidden.has(addon) || hidden.has(undefined);
    },
  };
}

/**
 * Whether the engine has synced with the cluster and the newest files, and the files have stopped changing. The last
 * condition matters because an upgrade may arrive one file at a time.
 */
export function isSettled({ engine, pipeline, evidence, clock }: Omit<SetView, "enforced">): boolean {
  const { isSynced, isReachable } = engine.health;
  const isNewest = engine.desired.snapshot === pipeline.current?.snapshot.sequence;
  return isSynced && isReachable && isNewest && evidence.settlesAt() <= clock.monotonic();
}

/** The components of an add-on set that the dependency checks and automatic rollback read. */
export interface SetView {
  readonly engine: Engine;
  readonly pipeline: Pick<Pipeline, "current" | "update">;
  /** The choice of add-on versions from which the engine's desired set was built. */
  readonly enforced: () => Decided | undefined;
  readonly evidence: Pick<DirectoryEvidence, "settlesAt">;
  readonly clock: Clock;
}

/** Whether the object is in the desired set. */
export function isDesired(row: ObjectRow): row is DesiredRow {
  return row.desired !== undefined;
}

function unreadyObject(row: DesiredRow, countsAsReady: (row: DesiredRow) => boolean): Unready | undefined {
  const {
    desired: { ref, digest },
    live,
    decision,
    failure,
  } = row;
  const because = (text: string, isTemporary: boolean): Unready => ({
    ref,
    reason: `${describeRef(ref)} ${text}`,
    isTemporary,
  });
  if (failure?.isQuick === false) return because(`cannot be applied: ${failureText(ref, failure.error)}`, false);
  if (decision.kind === "blocked") return because(`is not applied: ${decision.detail}`, true);
  // Do not report a paused object as out of sync if the reason is `unverified`. That reason only means that Keelson has
  // restarted, and needs an apply to find out whether the object is in sync.
  if (decision.kind === "paused" && decision.step.reason.kind !== "unverified")
    return because("is paused and out of sync", false);
  if (decision.kind !== "converged" && live?.applied !== digest) return because("is not applied yet", false);
  const readiness = readinessIn(row) ?? "Current";
  return readiness === "Current" || countsAsReady(row)
    ? undefined
    : because(`is not ready: ${live?.unready ?? "it does not exist"}`, readiness !== "Failed");
}
