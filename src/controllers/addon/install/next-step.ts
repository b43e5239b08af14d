import type { Capabilities, EarlierRender, HookRun, PackageRecord, Revision } from "../../../history/index.ts";
import { AFTER_ANNOTATION, type Digest } from "../../../object/index.ts";
import type { FoundPackage } from "../../../source/index.ts";
import type { PackageRequests } from "../state/control.ts";
import { inputKey } from "../versions/digests.ts";
import { isOutdated } from "./capabilities.ts";
import type { LiveObjects } from "./live-objects.ts";
import { passwordsOf } from "./passwords.ts";
import { withPruneMark } from "./prune-mark.ts";
import { type AliasedPackage, isBehind, mergedOf } from "./record-sync.ts";
import { hasHooks, isFromProgram, isRemoval, isSkipped, latestOf } from "./records.ts";

/** The current state of the source, the users' requests and the cluster for one package. */
export interface Situation {
  /** Undefined if the package was removed. */
  readonly found: FoundPackage | undefined;
  readonly isBeingWritten: boolean;
  /** True if the package was just added to the source, and its files are still being written. */
  readonly isArriving?: boolean;
  /**
   * True if the package was really removed. Only then may its record be deleted. All of these conditions must be met:
   * - The package is missing from the source, and no source error explains that.
   * - The files have stopped changing.
   * - Pruning is on.
   */
  readonly isRemoved?: boolean;
  /** True if the package is missing from the source, but its workloads keep running in other add-ons, as after a rename. */
  readonly hasSuccessor?: boolean;
  /** Like `hasSuccessor`, but one such workload is enough. */
  readonly hasMovedWorkload?: boolean;
  /**
   * What must happen before changed files are rendered: dependencies must become ready, or an invalid override must be
   * fixed.
   */
  readonly awaited?: string | undefined;
  /** True if no dependency is known to be unready, so the package waits only until the files have stopped changing. */
  readonly isWaitBrief?: boolean;
  /** True if the package follows its files in the source. False if it is pinned, or if this node's files are outdated. */
  readonly isFollowing: boolean;
  /** True while the engine lacks the source's manifests, as at a start. `valuesFrom` may then yield outdated values. */
  readonly lacksDeclaredValues?: boolean;
  /**
   * After a rollback, the revision that is active instead of the package's render. It stays set until the version from the
   * source is ready.
   */
  readonly running?: Revision | undefined;
  /** The revision that was applied last. It differs from `running` while a pause delays a rollback. */
  readonly applied?: Revision | undefined;
  /** True if a user chose the `running` revision. */
  readonly isReviewed?: boolean;
  /**
   * The input digests of the versions that were rolled back automatically, and that no user has allowed again with `keelson
   * resume`.
   */
  readonly barred: readonly Digest[];
  readonly isPaused: boolean;
  /** True if the step `return` has checked the earlier renders of these files, and none of them still runs. */
  readonly cannotReturn?: boolean;
  /** True if the status ConfigMap lists the package with its current folder. */
  readonly isListed: boolean;
  readonly requests: PackageRequests;
  /** The uid of the package's Namespace, if the engine knows it. */
  readonly namespaceUid?: string | undefined;
  /** The cluster's version and APIs; undefined until they have been read. */
  readonly capabilities: Capabilities | undefined;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** One step in installing, upgrading or removing a package. Each step ends with one write of the package's record. */
export type PackageStep =
  /**
   * `render`: a user changed the package. `rerender`: the cluster's version or APIs changed. `sync`: the change needs no
   * render. `return`: see {@link mayReturn}.
   */
  | { readonly kind: "render" | "rerender" | "sync" | "return"; readonly found: AliasedPackage }
  | { readonly kind: "hook"; readonly run: HookRun }
  | { readonly kind: "verify" | "migrate" | "orphan" | "uninstall" | "mark-uninstalled" | "forget" };

/** The package's next step; undefined if there is none, or it has to wait. */
export function nextStep(record: PackageRecord, situation: Situation, live: LiveObjects): PackageStep | undefined {
  const { found, isFollowing, isListed } = situation;
  const { name, run } = record;
  if (found?.kind === "valid" && needsSync(record, situation)) return { kind: "sync", found };
  if (!isFollowing) return pinnedStep(record, situation);
  if (isOrphaned(record, situation)) {
    if (record.isOrphaning !== true && latestOf(record) !== undefined) return { kind: "orphan" };
    return (isListed || latestOf(record)) && live.isUninstalled(name) ? { kind: "forget" } : undefined;
  }
  if (found === undefined) return removalStep(record, situation, live);
  if (record.isRestored === true) return { kind: "verify" };
  if (record.isMigrating === true) return situation.isPaused ? undefined : { kind: "migrate" };
  // Choose the hook step even if the remaining hooks are no longer needed. That step then waits for any running hook, and
  // skips the rest.
  if (run !== undefined && (isSuperseded(record, situation) || isDue(record, situation, live)))
    return { kind: "hook", run };
  return found.kind === "valid" ? renderStep(record, found, situation) : undefined;
}

/**
 * The next step of a pinned package. A record that was restored from a backup is verified even during a pin. Keelson needs
 * the record's render to tell which objects have moved into the package, and does not use that render until it is verified.
 */
function pinnedStep(record: PackageRecord, situation: Situation): PackageStep | undefined {
  if (situation.running === undefined) return undefined;
  return record.isRestored === true ? { kind: "verify" } : folderStep(record, situation);
}

/**
 * If a package has moved to another folder but cannot be rendered now, returns a step that only stores the new folder. This
 * cannot wait: if `keelson.yaml` later becomes unreadable, only the stored folder identifies the package.
 */
export function folderStep(record: PackageRecord, { found, isListed }: Situation): PackageStep | undefined {
  const isMoved = !isListed && record.isMigrating !== true && latestOf(record) !== undefined;
  return isMoved && found?.kind === "valid" && !isUnmanaged(found) ? { kind: "sync", found } : undefined;
}

function renderStep(record: PackageRecord, found: AliasedPackage, situation: Situation): PackageStep | undefined {
  const [{ active, run }, { isBeingWritten, isListed, capabilities, running }] = [record, situation];
  if (isBeingWritten) return undefined;
  // The step `render` also handles reverted files, but it has to wait for dependencies. The step `return` does not wait.
  if (obstacleOf(record, situation) !== undefined)
    return mayReturn(record, situation) ? { kind: "return", found } : folderStep(record, situation);
  if (needsRender(record, situation)) return { kind: "render", found };
  if (!isListed || latestOf(record)?.folder !== found.folder) return { kind: "sync", found };
  // Do not render again during a rollback: the result would be a new version, which would end the rollback.
  if (run !== undefined || running !== undefined) return undefined;
  return isOutdated(active?.capabilities, capabilities) ? { kind: "rerender", found } : undefined;
}

/**
 * Whether the record must be updated for a change that needs no render, such as a moved folder. Such a change is stored
 * even while the package is pinned or a hook runs.
 */
export function needsSync(record: PackageRecord, situation: Situation): boolean {
  const { found, isBeingWritten, isFollowing, namespaceUid } = situation;
  const { active, next, run, isMigrating } = record;
  const latest = latestOf(record);
  if (found?.kind !== "valid" || isUnmanaged(found) || isBeingWritten || isMigrating === true || latest === undefined)
    return false;
  if (record.isRestored === true) return false;
  if (record.isOrphaning === true || isBehind(active, found) || isBehind(next, found)) return true;
  if (withPruneMark(record, { found, isFollowing }) !== record) return true;
  if (latest.input === found.input && lacksAlias(record, found)) return true;
  if (needsNamespaceCheck(record, situation)) return true;
  const lacksUid =
    run === undefined && record.namespaceUid === undefined && namespaceUid !== undefined && hasSetupHooks(record);
  return isFollowing && (lacksUid || (latest.skipsHooks === true) !== (found.descriptor.spec.hooks === "Skip"));
}

function lacksAlias({ aliases }: PackageRecord, { input, aliasOf }: AliasedPackage): boolean {
  return aliasOf !== undefined && aliases?.[aliasOf] !== input;
}

/** Whether Keelson has yet to check if a new Namespace was restored. That waits for a pause, which may cover the restore. */
export function needsNamespaceCheck(record: PackageRecord, situation: Situation): boolean {
  const { isFollowing, isPaused, namespaceUid } = situation;
  const isIdle = isFollowing && !isPaused && record.run === undefined;
  return isIdle && hasNewNamespace(record, situation) && record.lostNamespace?.uid !== namespaceUid;
}

/** Whether the package's Namespace was recreated after its install hooks had run. */
export function hasNewNamespace(record: PackageRecord, { namespaceUid }: Situation): boolean {
  return namespaceUid !== undefined && (record.namespaceUid ?? namespaceUid) !== namespaceUid && hasSetupHooks(record);
}

function hasSetupHooks({ active }: PackageRecord): boolean {
  return hasHooks(active, "pre-install") || hasHooks(active, "post-install");
}

/** Whether the files or `keelson refresh` require a version other than the record's newest render. */
export function needsRender(record: PackageRecord, situation: Situation): boolean {
  const { found } = situation;
  if (found?.kind !== "valid") return false;
  if (record.isUninstalled === true || returnsToChosen(record, situation) || isUpgradeDue(record, found)) return true;
  const isInterrupted = record.run === undefined && (record.owesHooks === true || record.next !== undefined);
  return isInterrupted || latestOf(record)?.input !== found.input || isRefreshed(record, situation);
}

/**
 * Whether the files were reverted to an earlier render, and Keelson has yet to check which render runs in the cluster. Until
 * that check, the active render is not applied. A leader may have stopped before applying the active render. In that case
 * the earlier render still runs, and nothing needs to change.
 */
export function mayReturn(record: PackageRecord, situation: Situation): boolean {
  const [{ earlier = [], active, run }, { found, isFollowing, running, cannotReturn }] = [record, situation];
  if (!isFollowing || cannotReturn === true || running !== undefined || run?.startedAt !== undefined) return false;
  const isReverted = active?.input !== found?.input && earlier.some(({ input }) => input === found?.input);
  return (
    isReverted && needsRender(record, situation) && (obstacleOf(record, situation) ?? "dependency") === "dependency"
  );
}

/** Whether a chart that was edited while it was EnsureExists has become Reconcile. Its objects are upgraded only now. */
export function isUpgradeDue({ active, next }: PackageRecord, { input, descriptor }: AliasedPackage): boolean {
  const isReconciled = (descriptor.spec.mode ?? "Reconcile") === "Reconcile";
  return active?.owesUpgrade === true && active.input === input && next === undefined && isReconciled;
}

/** Whether a `keelson refresh` is still pending. */
export function isRefreshed({ refreshed }: PackageRecord, { requests: { refresh } }: Situation): boolean {
  return refresh !== undefined && refresh !== refreshed;
}

/** The earlier render that a rollback has made active, if the files now match that render's input again. */
export function returnedTo(record: PackageRecord, { found, running }: Situation): EarlierRender | undefined {
  const id = running?.renders?.[record.name];
  return record.earlier?.findLast((each) => each.id === id && each.input === found?.input);
}

/**
 * Whether the files match the render that a user has rolled back to. If so, the package keeps that render, even if a newer
 * render was made from the same files and values (after a revert or a refresh). If the record no longer has the render,
 * the chart is rendered again with the revision's generated values: see `ProgramRenders.fromRevision`.
 */
export function returnsToChosen(record: PackageRecord, situation: Situation): boolean {
  if (situation.isReviewed !== true) return false;
  const [activeId, chosenId] = [record.active?.id, situation.running?.renders?.[record.name]];
  const hasOther = activeId !== undefined && activeId !== chosenId;
  return returnedTo(record, situation) !== undefined || (hasOther && matchesRunning(record, situation));
}

/** Whether a chart's files and values are those of the revision that a rollback has made active. */
function matchesRunning({ name }: PackageRecord, { found, running }: Situation): boolean {
  return found?.kind === "valid" && running?.inputs?.[name] === inputKey(mergedOf(found));
}

/** Whether the files have the version that a user's rollback has displaced, and it must wait for its dependencies again. */
export function waitsAfterResume({ name, active }: PackageRecord, situation: Situation): boolean {
  const { found, running, isReviewed, awaited } = situation;
  if (running === undefined || isReviewed !== true || awaited === undefined) return false;
  if (found?.kind !== "valid" || active?.input !== found.input) return false;
  const input = running.inputs?.[name] ?? running.otherInputs?.[name];
  if (input !== undefined) return input !== inputKey(mergedOf(found));
  const stored = new Set(running.contents.map(({ manifest }) => manifest.digest));
  return active.objects.some(({ digest }) => !stored.has(digest));
}

/**
 * Why an installation or upgrade cannot begin; undefined if it can. Returning to a stored version that is running or partly
 * installed is never blocked.
 */
export function obstacleOf(
  record: PackageRecord,
  situation: Situation,
): "rejected" | "dependency" | "pause" | undefined {
  const { found, awaited, isFollowing, isPaused, barred } = situation;
  if (found?.kind !== "valid" || !isFollowing) return undefined;
  const isRefresh = isRefreshed(record, situation);
  const isKnown =
    [record.active, record.next].some((each) => each?.input === found.input) ||
    returnedTo(record, situation) !== undefined ||
    matchesRunning(record, situation);
  if (!isKnown && !isRefresh && barred.includes(inputKey(mergedOf(found)))) return "rejected";
  const isChange = record.isUninstalled === true || isUpgradeDue(record, found) || waitsAfterResume(record, situation);
  if (isKnown && !isRefresh && !isChange) return undefined;
  // Do not render a paused chart or kustomization. The new render would become active without being applied. Suppose that
  // the user then reverts the edit and ends the pause: Keelson could apply the unwanted render before it has rendered the
  // reverted files. Plain release manifests are safe, because they are rendered at once. They wait only if they have
  // dependencies, because a dependency may break during the pause. A plan ignores dependencies, so it has no `awaited`.
  if (isPaused && (found.tree ?? awaited ?? found.annotations?.[AFTER_ANNOTATION]) !== undefined) return "pause";
  return awaited === undefined ? undefined : "dependency";
}

/** Whether a chart is about to be rendered, or will be when its pause ends. */
export function isAboutToRender(record: PackageRecord, situation: Situation): boolean {
  if (record.active?.chart === undefined || !situation.isFollowing || situation.running !== undefined) return false;
  const obstacle = obstacleOf(record, situation) ?? "pause";
  const isBrief = obstacle === "dependency" && situation.isWaitBrief === true;
  return (obstacle === "pause" || isBrief) && needsRender(record, situation);
}

/**
 * Whether a pause keeps the package's active version from changing. It does if the next version cannot take over as soon as
 * the pause ends, because it needs a render or a check of its dependencies. The active version is applied meanwhile.
 */
export function waitsForUnpause(render: PackageRecord["active"], { isPaused, found }: Situation): boolean {
  const hasDependencies = found?.kind === "valid" && found.annotations?.[AFTER_ANNOTATION] !== undefined;
  return isPaused && (isFromProgram(render) || hasDependencies);
}

/** Whether the hooks that remain in `record.run` no longer need to run. */
export function isSuperseded(record: PackageRecord, situation: Situation): boolean {
  if (isRemoval(record.run)) return situation.found !== undefined;
  return !situation.isBeingWritten && needsRender(record, situation);
}

/** Whether a package is in the directory with `mode: Unmanaged`. */
export function isUnmanaged(found: FoundPackage): boolean {
  return found.kind === "valid" && found.descriptor.spec.mode === "Unmanaged";
}

/** Whether a package's objects are orphaned instead of deleted. */
export function isOrphaned({ isOrphaning }: Pick<PackageRecord, "isOrphaning">, { found }: Situation): boolean {
  return found === undefined ? isOrphaning === true : isUnmanaged(found);
}

/**
 * Whether removing the package would run hooks. None run if its workloads have moved to other add-ons (`hasSuccessor`),
 * because the hooks could destroy their data.
 */
export function hasDeleteHooks({ active, isUninstalled }: PackageRecord, { hasSuccessor }: Situation): boolean {
  return (
    isUninstalled !== true &&
    hasSuccessor !== true &&
    (hasHooks(active, "pre-delete") || hasHooks(active, "post-delete"))
  );
}

function removalStep(record: PackageRecord, situation: Situation, live: LiveObjects): PackageStep | undefined {
  const { name, run } = record;
  if (run !== undefined && isRemoval(run)) return isDue(record, situation, live) ? { kind: "hook", run } : undefined;
  if (hasDeleteHooks(record, situation) && live.isRemovalConfirmed(name)) return { kind: "uninstall" };
  if (situation.isRemoved !== true || situation.isPaused) return undefined;
  const isMarked = record.isUninstalled === true;
  if (live.isUninstalled(name))
    return isMarked && record.owesCleanup !== true && keepsRender(record, live) ? undefined : { kind: "forget" };
  // Mark the package as uninstalled as soon as its workloads are gone, so that its install hooks run if it is added again.
  // Do not wait for its other objects, because their prunes may be held indefinitely.
  const isStopped = !hasDeleteHooks(record, situation) && live.isUninstalledExceptHeld(name, record.active?.objects);
  return !isMarked && isStopped ? { kind: "mark-uninstalled" } : undefined;
}

/**
 * Whether to keep an uninstalled package's render. It is kept while any of its generated password Secrets still exists.
 * Keelson does not watch Secrets that hooks created, so it assumes that they exist while the package has
 * PersistentVolumeClaims.
 */
export function keepsRender(record: PackageRecord, live: LiveObjects): boolean {
  // An EnsureExists package needs no stored render, because an uninstall deletes none of its objects. If the package is
  // added again, Keelson takes over those objects with their live values.
  const own = record.active?.isEnsureExists === true ? [] : passwordsOf(record);
  const passwords = [...own, ...(record.leftPasswords ?? [])];
  if (passwords.some((key) => live.exists(record.name, key))) return true;
  return passwords.length > 0 && live.remainingKinds(record.name).includes("PersistentVolumeClaim");
}

/** Whether a failed hook is still in its back-off, which `keelson retry` has not ended. */
export function isBackingOff({ failure }: HookRun, { now, requests }: Situation): boolean {
  return failure !== undefined && failure.retryAt > now && failure.retry === requests.retry;
}

function isDue(record: PackageRecord, situation: Situation, live: LiveObjects): boolean {
  const { name, run } = record;
  if (run === undefined || situation.isPaused) return false;
  if (isSkipped(latestOf(record), run.event)) return true;
  if (isBackingOff(run, situation)) return false;
  if (isRemoval(run)) return run.event === "pre-delete" || live.isDeleted(name);
  // Do not start `pre-*` hooks, such as a database migration, while files are being written. The new files may replace this
  // version.
  if (situation.isBeingWritten && run.event.startsWith("pre-") && run.startedAt === undefined) return false;
  return live.isReadyFor(name, run);
}
