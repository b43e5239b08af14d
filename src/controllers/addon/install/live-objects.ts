import {
  type DesiredObject,
  type DesiredSet,
  type Engine,
  findNeeds,
  HOOKS_FIRST,
  isData,
  isHeld,
  type LiveRecord,
  type ObjectRow,
  type ObjectStatus,
  setObjects,
} from "../../../engine/index.ts";
import type { HookRef, HookRun } from "../../../history/index.ts";
import { addonOf, type ManifestObject, namespaceOf, refOfManifest } from "../../../manifest/index.ts";
import { groupVersionKindOf, holdsData, isLongRunning, type ObjectRef, refKey } from "../../../object/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { isFromCrds } from "../../../source/index.ts";
import type { Decided } from "../versions/desired.ts";

/** Queries about a package's objects. They read the engine's state, and only `requiredOf` sends requests. */
export interface LiveObjects {
  /** Whether the package has a live object of a kind that an uninstall would delete. */
  isRunning(name: string): boolean;
  /** The kinds of the package's objects that exist and are not being deleted. */
  remainingKinds(name: string): readonly string[];
  /** Whether an object exists, still belongs to the package, and is not being deleted. */
  exists(name: string, key: string): boolean;
  namespaceUid(namespace: string): string | undefined;
  isPaused(name: string): boolean;
  /** The desired version of an object, unless a pause keeps it from being applied. */
  desired(key: string): DesiredObject | undefined;
  /**
   * Whether the hooks in `run` can start, because the objects that they need are applied. Those objects need not be ready:
   * some become ready only after the hooks have run.
   */
  isReadyFor(name: string, run: HookRun): boolean;
  /** Whether other add-ons now declare all, or any, of the workloads among these objects. Jobs do not count. */
  movedWorkloads(
    name: string,
    objects?: readonly ManifestObject[],
  ): Record<"hasSuccessor" | "hasMovedWorkload", boolean>;
  /** Those of the hook objects that an add-on declares, or that a workload needs which is desired or whose prune is held. */
  requiredOf(hooks: readonly HookRef[], term: Term): Promise<readonly HookRef[]>;
  /** Whether a user has confirmed the removal of a package that has delete hooks. */
  isRemovalConfirmed(name: string): boolean;
  /**
   * Whether the uninstall is complete. Only objects that are never deleted automatically may remain: objects that stay
   * until a user confirms their deletion (`isLeftOver`), objects with pruning disabled, and EnsureExists objects.
   */
  isUninstalled(name: string): boolean;
  /**
   * Whether the package's workloads in `objects` were deleted, and only the following remain:
   * - objects whose prune is held, or that are terminating
   * - objects that moved to another add-on. They can keep this package's annotation for a long time if that add-on is
   *   paused.
   */
  isUninstalledExceptHeld(name: string, objects?: readonly ManifestObject[]): boolean;
  /**
   * Like `isUninstalled`, but objects may still be terminating, because a post-delete hook may be needed to remove
   * their finalizers.
   */
  isDeleted(name: string): boolean;
}

/** Returns a string that identifies a hook run and shows whether it has started. Used for `PackageView.stage`. */
export function stageOf({ id, event, startedAt }: HookRun): string {
  return `${event} ${id}${startedAt === undefined ? "" : " started"}`;
}

/** Implements {@link LiveObjects} on an engine. */
export function liveObjects(engine: Engine, enforced: () => Decided | undefined): LiveObjects {
  const objectsOf = (name: string): readonly LiveRecord[] =>
    [...engine.objects].flatMap(({ live }) =>
      live?.package === name && !hasMovedOut(live.ref, name, enforced()?.moves) ? live : [],
    );
  const statuses = (name: string): readonly ObjectStatus[] =>
    objectsOf(name).map(({ key }) => engine.statusOfObject(key));
  return {
    isRunning: (name) =>
      objectsOf(name).some(
        (live) => live.hasApplyEntry && live.terminating === undefined && !holdsData(live.ref) && !live.isPruneDisabled,
      ),
    remainingKinds: (name) =>
      objectsOf(name).flatMap(({ terminating, ref }) => (terminating === undefined ? ref.kind : [])),
    exists(name, key) {
      const live = engine.object(key)?.live;
      return live?.package === name && live.terminating === undefined;
    },
    namespaceUid: (name) => engine.object(refKey({ group: "", kind: "Namespace", namespace: "", name }))?.live?.uid,
    isPaused: (name) => engine.isAddonPaused(name),
    desired(key) {
      const desired = engine.desired.objects.get(key);
      const isPaused = desired !== undefined && engine.isAddonPaused(addonOf(desired.manifest));
      return isPaused || engine.object(key)?.decision.kind === "paused" ? undefined : desired;
    },
    isReadyFor: (name, run) =>
      enforced()?.directory.packages.find((each) => each.name === name)?.stage === stageOf(run) &&
      (run.event.startsWith("pre-") ||
        (enforced()?.decisions.of(name).version.kind === "source" && !isDelayed(name, engine.desired))) &&
      [...engine.objects].every((row) => row.desired?.manifest.package?.name !== name || isDone(row, run, engine)),
    movedWorkloads(name, objects = []) {
      const owners = objects.flatMap((object) => {
        const ref = refOfManifest(object);
        return isLongRunning(ref) ? [engine.desired.objects.get(refKey(ref))?.manifest] : [];
      });
      const moved = owners.filter((each) => each !== undefined && addonOf(each) !== name).length;
      return { hasSuccessor: moved > 0 && moved === owners.length, hasMovedWorkload: moved > 0 };
    },
    async requiredOf(hooks, term) {
      const refOf = (hook: HookRef): ObjectRef => ({ ...hook, ...groupVersionKindOf(hook) });
      const objects = setObjects(engine.objects).filter(
        ({ live, isDesired }) => isLongRunning(live.ref) && (isDesired || staysForNow(engine.statusOfObject(live.key))),
      );
      const needs = await findNeeds(term, { objects, toRemove: hooks.map(refOf) }, term.signal);
      const named = new Set(needs.flatMap((need) => (need.kind === "template" ? need.named : [])));
      return hooks.filter(
        (hook) => named.has(refKey(refOf(hook))) || isDeclared(refOf(hook), engine.desired, enforced()),
      );
    },
    isRemovalConfirmed(name) {
      const all = statuses(name);
      // The removal counts as confirmed only once none of the package's prunes is held. Ignore a temporary hold on a
      // Namespace or CRD: that prune may be waiting for the delete hooks, which in turn wait for this confirmation.
      const hasHolds = all.some(
        (each) => each.kind === "kept" && isHeld(each) && !(isData(each) && each.untilMs !== undefined),
      );
      return (
        engine.health.isSynced &&
        !hasHolds &&
        all.some((each) => each.kind === "waiting" && each.filter === HOOKS_FIRST)
      );
    },
    isUninstalledExceptHeld(name, objects = []) {
      // Look the workloads up by key, because `objectsOf` misses those that keep running in another add-on.
      const workloads = objects.map(refOfManifest).filter(isLongRunning).map(refKey);
      const isLeft = ({ key, ref, terminating }: LiveRecord): boolean =>
        terminating !== undefined ||
        (!isLongRunning(ref) && (engine.desired.objects.has(key) || staysForNow(engine.statusOfObject(key))));
      const remaining = workloads.flatMap((key) => engine.object(key)?.live ?? []);
      const areGone = workloads.length > 0 && remaining.every(({ terminating }) => terminating !== undefined);
      return engine.health.isSynced && areGone && objectsOf(name).every(isLeft);
    },
    isDeleted: (name) =>
      engine.health.isSynced &&
      objectsOf(name).every(
        ({ key, terminating }) => terminating !== undefined || staysForGood(engine.statusOfObject(key)),
      ),
    isUninstalled: (name) => engine.health.isSynced && statuses(name).every(staysForGood),
  };
}

/** Whether any add-on has a manifest for a hook's object, even one that is skipped, waits or is not rendered yet. */
function isDeclared(ref: ObjectRef, desired: DesiredSet, decided: Decided | undefined): boolean {
  // A hook's reference has a namespace even if its kind is cluster-scoped.
  const keys = [ref, { ...ref, namespace: "" }].map(refKey);
  const known = [desired.objects, desired.mentioned, desired.delayed, desired.policies?.withheld];
  const unrendered = decided?.directory.packages.filter(({ rendered, input }) => rendered !== input) ?? [];
  return keys.some((key) => known.some((each) => each?.has(key))) || unrendered.some((each) => each.mayDeclare?.(ref));
}

/**
 * Whether an object has moved from the package into a pinned add-on. Until the pin ends, such an object stays as it was
 * applied, so it still has the package's annotation.
 */
function hasMovedOut(ref: ObjectRef, name: string, moves: Decided["moves"] = new Map()): boolean {
  return [...moves].some(
    ([{ manifest }, { addon = addonOf(manifest) }]) =>
      addon !== name &&
      manifest.kind === ref.kind &&
      manifest.name === ref.name &&
      (ref.namespace === "" || (namespaceOf(manifest) ?? ref.namespace) === ref.namespace),
  );
}

function isDone({ key, desired, live, decision, failure }: ObjectRow, { event }: HookRun, engine: Engine): boolean {
  if (desired === undefined || decision.kind === "converged" || live?.applied === desired.digest) return true;
  // A custom resource whose kind is not served does not block the hooks.
  if (engine.desired.remarks.some((remark) => remark.key === key && remark.code === "NoMatch")) return true;
  // Do not make `pre-*` hooks wait for a failed, blocked or paused object, except one from `crds/`. An error in the
  // previous render must not block the upgrade that fixes it.
  const isStuck = failure !== undefined || decision.kind === "blocked" || decision.kind === "paused";
  return isStuck && event.startsWith("pre-") && !isFromCrds(desired.manifest);
}

function staysForNow(status: ObjectStatus): boolean {
  return status.kind === "waiting" ? status.reason !== undefined : status.kind === "kept" || status.kind === "ignored";
}

function staysForGood(objectStatus: ObjectStatus): boolean {
  if (objectStatus.kind !== "kept") return objectStatus.kind === "ignored";
  return objectStatus.isLeftOver === true || objectStatus.filter === "prune-disabled";
}

/** Whether an object of the package waits for a dependency. */
function isDelayed(name: string, { delayed }: DesiredSet): boolean {
  return [...(delayed?.values() ?? [])].some(({ manifest }) => manifest.package?.name === name);
}
