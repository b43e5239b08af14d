// Runs one step of a package's hooks. A hook's outcome is stored before the hook's object is deleted.

import type { Clock } from "../../../async/index.ts";
import { isKeelsonError } from "../../../errors/index.ts";
import type { HookRef, HookRun, PackageRecord, Render } from "../../../history/index.ts";
import type { Logger } from "../../../log/index.ts";
import type { ManifestObject } from "../../../manifest/index.ts";
import { groupVersionKindOf, holdsData } from "../../../object/index.ts";
import type { Term } from "../../../runtime/index.ts";
import type { FailureKeeper } from "../health/failure-keeper.ts";
import { isDisposable } from "./disposable-hooks.ts";
import { deleteHooks, type HookWriter, leaveHooks, releaseHooks, runHook, type WatchExits } from "./hook-objects.ts";
import { withInterrupted } from "./kept-versions.ts";
import type { LiveObjects } from "./live-objects.ts";
import { isOrphaned, isSuperseded, keepsRender, type Situation } from "./next-step.ts";
import { describeHook } from "./package-view.ts";
import { hasClaimTemplates } from "./passwords.ts";
import {
  afterFailure,
  afterHooks,
  hookObjectsOf,
  hooksOf,
  isRemoval,
  isSkipped,
  latestOf,
  newRun,
  uninstalled,
  withStart,
} from "./records.ts";
import { keelsonEntries, locate } from "./take-over-managers.ts";

/**
 * If an object of these kinds remains after an uninstall, the Secrets and ConfigMaps that hooks created are kept too,
 * because the object may need them.
 */
const NEEDS_SETTINGS = ["Deployment", "StatefulSet", "DaemonSet", "CronJob", "PersistentVolumeClaim"];

const SAMPLED_OBJECTS = 2;

/** The dependencies of a package's hook steps. */
export interface HookPorts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly live: LiveObjects;
  /** The field manager of package objects. */
  readonly manager: string;
  /** Appends to the journal. */
  readonly note: HookWriter["note"];
  readonly failures: Pick<FailureKeeper, "watchHook">;
  readonly situation: () => Situation;
  /** Whether another package has a hook with the same name. */
  readonly isSharedHook: (ref: HookRef) => boolean;
}

interface HookStep extends HookPorts, Term {
  readonly save: (record: PackageRecord | undefined) => Promise<void>;
}

/** Advances a sequence of hooks by one step: starts the current hook, waits for its state to change, or ends the sequence. */
export async function advanceHooks(record: PackageRecord, run: HookRun, step: HookStep): Promise<void> {
  const { clock, log, situation, save } = step;
  const render = latestOf(record);
  const hooks = hooksOf(render, run.event);
  const [earlier, hook] = [hooks.slice(0, run.done), isSkipped(render, run.event) ? undefined : hooks[run.done]];
  const context = {
    ...step,
    run,
    cause: `${run.event} hook of package ${record.name}`,
    namespace: render?.namespace ?? "",
    isSuperseded: () => isSuperseded(record, situation()),
  };
  // Store `startedAt` before creating the hook's object. For `pre-*` hooks, `startedAt` makes Keelson stop reverting drift,
  // so that it does not undo the hook's changes.
  if (hook !== undefined && run.startedAt === undefined && !context.isSuperseded())
    return save(withStart(record, run, clock.now()));
  const attempt = { addon: record.name, hook: describeHook(record, run), id: `${run.id} ${run.done} ${run.failures}` };
  const watchExits: WatchExits = (object) => step.failures.watchHook({ ...attempt, object }, step);
  const outcome = hook === undefined ? undefined : await runHook(hook, earlier, { ...context, watchExits });
  if (outcome?.kind === "pod") return save({ ...record, run: { ...run, pod: outcome.pod } });
  if (outcome?.kind === "succeeded") {
    log.info("Package {package}: {event}", { package: record.name, event: `${describeHook(record, run)} succeeded` });
    return save({ ...record, run: { ...newRun(run.id, run.event), done: run.done + 1, startedAt: clock.now() } });
  }
  if (outcome?.kind === "failed") {
    const message = `${describeHook(record, run)} failed: ${outcome.why}${outcome.isKept ? `; for its log, see keelson status ${record.name}` : ""}`;
    if (isRemoval(run)) log.error("Package {package}: {event}", { package: record.name, event: message });
    await save({ ...record, run: afterFailure(run, { message, retry: situation().requests.retry }, clock.now()) });
    await deleteHooks(hooks.slice(run.done, run.done + 1), "hook-failed", context);
  }
  await deleteHooks(earlier, "hook-succeeded", context);
  await releaseHooks(hooks.slice(0, run.done + 1), context);
  if (outcome?.kind === "failed") return;
  if (outcome !== undefined || (context.isSuperseded() && run.event.startsWith("pre-")))
    return save(withInterrupted(record, run));
  return run.event === "post-delete" && !context.isSuperseded() ? forget(record, step) : save(afterHooks(record, run));
}

/**
 * Deletes the record of a removed or `Unmanaged` package. For a removed package, also deletes the hook objects.
 *
 * The volumes of a removed package may still need its generated passwords. In that case, the record and its render are kept,
 * and the record is marked as uninstalled.
 */
export async function forget(record: PackageRecord, step: HookStep): Promise<void> {
  const { situation, live, isSharedHook, save } = step;
  const render = record.active ?? record.next;
  const isRemoved = situation().found === undefined && record.isOrphaning !== true;
  const keepsSettings =
    hasClaimTemplates(render) || live.remainingKinds(record.name).some((kind) => NEEDS_SETTINGS.includes(kind));
  const refs = hookObjectsOf(record).filter((ref) => !isSharedHook(ref));
  const required = isRemoved ? await live.requiredOf(refs, step) : [];
  let isMoved: Promise<boolean> | undefined;
  const isDeleted = async (ref: HookRef): Promise<boolean> => {
    if (
      !isRemoved ||
      !isDisposable(ref, record, situation()) ||
      (keepsSettings && ["Secret", "ConfigMap"].includes(ref.kind))
    )
      return false;
    if (required.includes(ref)) return false;
    isMoved ??= runsInAnotherSet(render, step);
    return !(await isMoved);
  };
  await leaveHooks(refs, isDeleted, {
    ...step,
    isUnmanaged: isOrphaned(record, situation()),
    cause: `hook of the removed package ${record.name}`,
  });
  return save(isRemoved && keepsRender(record, live) ? uninstalled(record) : undefined);
}

/**
 * Whether the package has moved to another add-on set, in which case this set orphans the package's objects. Checks only a
 * sample of the objects.
 */
async function runsInAnotherSet(render: Render | undefined, step: HookStep): Promise<boolean> {
  const objects = (render?.objects ?? []).filter((object) => !holdsData(groupVersionKindOf(object)));
  const rank = ({ kind }: ManifestObject): number => Number(!NEEDS_SETTINGS.includes(kind));
  for (const object of objects.sort((a, b) => rank(a) - rank(b)).slice(0, SAMPLED_OBJECTS)) {
    // Ignore Forbidden: the RBAC permissions for the objects may have been removed together with the package.
    const found = await locate(object, step).catch((error: unknown): undefined => {
      if (!isKeelsonError(error, "Forbidden")) throw error;
    });
    if (found?.live && keelsonEntries(found.live).some(({ manager }) => manager !== step.manager)) return true;
  }
  return false;
}
