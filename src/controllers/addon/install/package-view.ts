import { packageRef, type RemovalHold, UNTIL_PACKAGE_PROCEEDS } from "../../../engine/index.ts";
import { type HookRun, type PackageRecord, type Render, renderId } from "../../../history/index.ts";
import { addonOf, type ManifestObject, type Problem } from "../../../manifest/index.ts";
import { groupKindKey, groupVersionKindOf, type ObjectRef } from "../../../object/index.ts";
import {
  chartOfPackage,
  type FoundPackage,
  isFromCrds,
  keptValuesOf,
  packageProblem,
  referencesOf,
  unreadWarnings,
} from "../../../source/index.ts";
import type { PackageView } from "../candidates/package-view.ts";
import { inputKey } from "../versions/digests.ts";
import { stageOf } from "./live-objects.ts";
import {
  hasDeleteHooks,
  isAboutToRender,
  isRefreshed,
  isUnmanaged,
  mayReturn,
  needsRender,
  obstacleOf,
  returnsToChosen,
  type Situation,
  waitsAfterResume,
  waitsForUnpause,
} from "./next-step.ts";
import { identityOf } from "./object-identity.ts";
import { passwordsLeftBy, passwordsOf } from "./passwords.ts";
import { pendingObjectsOf } from "./pending-objects.ts";
import { type AliasedPackage, isBehind, mergedOf } from "./record-sync.ts";
import { hookNames, hookRefs, hooksOf, isFromProgram, latestOf } from "./records.ts";

const EXPIRY_WARNING_MS = 30 * 86_400_000;
const DELETE_EVENTS = ["pre-delete", "post-delete"] as const;
const AWAITING_HOOKS = "the pre-delete hooks run first";
/** After this time, a hook is reported as slow. If its Pod has still not started, Keelson also resumes reverting drift. */
const SLOW_HOOK_MS = 10 * 60_000;

const ORPHANING = {
  state: "progressing",
  waitsFor: "orphaning",
  message: "waiting until its objects are orphaned; a pause delays that",
} as const;

/** A package with the error of its last step, if that failed. */
export interface PackageState {
  readonly record: PackageRecord;
  readonly situation: Situation;
  readonly error: string | undefined;
  /**
   * The error of a render that was triggered by a change in the cluster's version or APIs. It is only a warning, because the
   * stored render still matches the files.
   */
  readonly warning: string | undefined;
  /** For a plan: the stored record, if `record` previews an upgrade that the daemon renders only after a pause. */
  readonly duringPause?: PackageRecord | undefined;
}

/** The view of a package that is in the directory. Pure. */
export function viewOf(found: FoundPackage, state: PackageState): PackageView {
  const { record, situation, duringPause = record } = state;
  const { name } = record;
  const { folder, input } = found;
  // The view contains no objects while a take-over is in progress, or while a restored record is being verified.
  const isTakingOver = record.isMigrating === true || record.isRestored === true;
  // Also leave out the objects while a package that was just added back is still being copied, because its overrides may not
  // have arrived yet.
  const hasObjects = !isTakingOver && record.isUninstalled !== true && situation.isArriving !== true;
  const { active, run }: Partial<PackageRecord> = hasObjects ? record : {};
  const rendered = active?.input;
  if (isUnmanaged(found))
    return {
      name,
      folder,
      input,
      rendered,
      problems: [],
      objects: [],
      protects: () => true,
      ...(latestOf(record) === undefined ? { state: "unmanaged" } : ORPHANING),
    };
  const view = {
    name,
    folder,
    input,
    rendered,
    problems: [],
    aliases: aliasesOf(found),
    renderId: idOf(active),
    succeededJobs: active?.succeededJobs,
    keys: keysOf(found, active),
    objects: hasObjects ? objectsOf(record) : [],
    stage: run && stageOf(run),
    isTakingOver: isTakingOver || undefined,
    isUninstalled: record.isUninstalled,
    isArriving: situation.isArriving || undefined,
    isReplaced: isReplaced(state),
    waitsAfterResume: waitsAfterResume(record, situation),
    isPaused: waitsForUnpause(record.active, situation),
    owesHooks: record.owesHooks,
    hook: startedHook(record),
    yieldsUntil: yieldsUntil(state),
    keepsSecretEdits: keepsSecretEdits(state),
    rendersAtOnce: rendersAtOnce(found),
    chart: (active ?? record.next)?.chart,
    nextChart: (active && record.next?.chart) ?? (active?.input === input ? undefined : chartOfPackage(found)),
    annotations: found.kind === "valid" ? found.annotations : undefined,
    ...pendingObjectsOf(found, duringPause, situation),
    isDeferred: state.duringPause !== undefined,
    isHook: (ref: ObjectRef) => isHookOf(active, ref),
    blank: active?.blank,
    expiresAt: active?.expiry?.at,
    warnings: warningsOf(active, state),
  };
  const problems = situation.isBeingWritten ? [] : problemsOf(found, state);
  const [first] = problems;
  if (first !== undefined) {
    const place = first.line === undefined ? first.file : `${first.file}:${first.line}`;
    return { ...view, state: "failed", problems, message: `${place}: ${first.message}` };
  }
  return { ...view, ...progressOf(found, state) };
}

function rendersAtOnce(found: FoundPackage): boolean {
  return found.kind === "valid" && found.tree === undefined;
}

function keysOf(found: FoundPackage, active: Render | undefined): NonNullable<PackageView["keys"]> {
  const files = found.kind === "valid" ? inputKey(mergedOf(found)) : undefined;
  return { rendered: active && inputKey(mergedOf(active)), files };
}

/** See `PackageView.isReplaced`. */
function isReplaced({ record, situation }: PackageState): boolean {
  if (returnsToChosen(record, situation)) return true;
  // The rollback's revision may contain the active render itself. That render can then take over from the revision without
  // changing any object, so it does not count as replaced.
  const [{ name, active, next }, { running, found }] = [record, situation];
  if (running === undefined || (active?.id !== undefined && active.id === running.renders?.[name])) return false;
  // Outdated values can make reverted files look like the version that was rolled back.
  if (situation.lacksDeclaredValues === true && found !== undefined && referencesOf(found).length > 0) return true;
  return (
    situation.isBeingWritten || isRefreshed(record, situation) || (next !== undefined && next.input === found?.input)
  );
}

/** A render's id. For a chart it is computed, because a plan's render is not stored and so has no id yet. */
function idOf(render: Render | undefined): PackageView["renderId"] {
  return render?.chart === undefined ? render?.id : renderId(render);
}

function progressOf(
  found: FoundPackage,
  state: PackageState,
): Pick<PackageView, "state" | "message" | "waitsFor" | "isWaitBrief"> {
  const { record, situation } = state;
  const { active, run, isMigrating } = record;
  const waitsFor = obstacleOf(record, situation);
  if (waitsFor !== undefined) {
    const awaited = {
      rejected: "a fix of the version that was rolled back",
      dependency: situation.awaited,
      pause: "the end of its pause",
    };
    const isWaitBrief = waitsFor === "dependency" && situation.isWaitBrief === true;
    return { state: "progressing", message: `waiting for ${awaited[waitsFor]}`, waitsFor, isWaitBrief };
  }
  if (run !== undefined) return { state: "progressing", message: `waiting for ${describeHook(record, run)}` };
  const isCurrent =
    found.kind === "valid" &&
    isMigrating !== true &&
    record.isRestored !== true &&
    active?.folder === found.folder &&
    !(active.legacyInput !== undefined && isBehind(active, found)) &&
    !isReplaced(state) &&
    !needsRender(record, situation);
  if (isCurrent) return { state: "current" };
  return {
    state: "rendering",
    ...(situation.isBeingWritten && { message: "waiting until its files and values stop changing" }),
  };
}

function startedHook(record: PackageRecord): ObjectRef | undefined {
  const [render, { run }] = [latestOf(record), record];
  const hook = run?.startedAt === undefined ? undefined : hooksOf(render, run.event)[run.done];
  if (hook === undefined) return undefined;
  const { group, kind } = groupVersionKindOf(hook);
  return { group, kind, namespace: hook.namespace ?? render?.namespace ?? "", name: hook.name };
}

/**
 * Until this time, Keelson does not revert drift, because a `pre-*` hook may scale a workload down or delete it. The wait
 * ends after `SLOW_HOOK_MS` if the hook's Pod has not started: the Pod may need a missing object that Keelson would
 * recreate.
 *
 * Writes also wait after the files were reverted to an earlier render: see {@link mayReturn}. And they wait for the render of
 * a `keelson refresh`, which must look up the objects as the user has left them.
 */
function yieldsUntil({ record, situation, error }: PackageState): number | undefined {
  const [{ run }, { now, isFollowing }] = [record, situation];
  const isRefreshing = isRefreshed(record, situation) && isAboutToRender(record, situation);
  if (error === undefined && (isRefreshing || mayReturn(record, situation))) return UNTIL_PACKAGE_PROCEEDS;
  if (run?.startedAt === undefined || !run.event.startsWith("pre-") || error !== undefined) return undefined;
  if (run.pod === "started" && isFollowing) return UNTIL_PACKAGE_PROCEEDS;
  return now < run.startedAt + SLOW_HOOK_MS ? run.startedAt + SLOW_HOOK_MS : undefined;
}

/**
 * See `PackageView.keepsSecretEdits`. After a `keelson refresh`, that lasts through waits and failures. For another upgrade it
 * does not, because drift is reverted while an upgrade is stuck.
 */
function keepsSecretEdits({ record, situation, error }: PackageState): boolean {
  const { active, next, run } = record;
  if (active?.chart === undefined || !situation.isFollowing || situation.running !== undefined) return false;
  if (isRefreshed(record, situation) || next?.input === active.input) return true;
  return error === undefined && (isAboutToRender(record, situation) || (next !== undefined && run?.failures === 0));
}

/** Why the prune of a package's removed objects is held; undefined if it is not. Pure. */
export function holdOf({ record, situation, error }: PackageState): RemovalHold | undefined {
  const [{ name, active, run }, { found, isFollowing }] = [record, situation];
  if (found === undefined) {
    if (record.isOrphaning === true || !hasDeleteHooks(record, situation) || run?.event === "post-delete")
      return undefined;
    const failure = error ?? run?.failure?.message;
    const hooks = hookNames(active, DELETE_EVENTS);
    const awaited = isFollowing ? AWAITING_HOOKS : `${AWAITING_HOOKS}, after keelson resume or the end of a lag`;
    return {
      reason: `package ${name} has delete hooks, which can destroy data: confirming runs them (${hooks.join(", ")})`,
      waitsFor:
        failure === undefined ? awaited : `${awaited}: ${failure}; to skip them, restore the package with hooks: Skip`,
    };
  }
  if (!isFollowing) return undefined;
  if (record.owesHooks === true && run?.failure !== undefined)
    return { reason: run.failure.message, until: "the hook has succeeded" };
  if (active?.holdsRemovals === true)
    return {
      reason: `package ${name} omits it since the cluster's version or APIs changed`,
      until: `${name} is upgraded`,
    };
  const [group] = active?.capabilities?.unavailable ?? [];
  return group === undefined
    ? undefined
    : {
        reason: `package ${name} was rendered while the API group ${group} was unavailable`,
        until: `${name} is rendered with all APIs`,
      };
}

/**
 * The keys of the generated Secrets to keep because the package's leftover volumes may need them. Volumes are left over
 * after an uninstall, or after an upgrade or rollback that no longer declares them. Pure.
 */
export function keptPasswords({ record, situation: { found, running } }: PackageState): ReadonlySet<string> {
  const restored = running?.contents.flatMap(({ manifest }) => (addonOf(manifest) === record.name ? manifest : []));
  const left = passwordsLeftBy(record, restored ?? record.active?.objects ?? []);
  return new Set([...left, ...(found === undefined || record.isUninstalled === true ? passwordsOf(record) : [])]);
}

/** The kinds in a package's active render, such as `Deployment.apps`. Pure. */
export function activeKinds(record: PackageRecord | undefined): readonly string[] {
  return (record?.active?.objects ?? []).map((each) => groupKindKey(groupVersionKindOf(each)));
}

/** An installed chart or kustomization and its objects, each as `KIND NAME`. Empty for any other package. Pure. */
export function installedBy(record: PackageRecord | undefined): readonly string[] {
  if (record === undefined || record.isUninstalled === true || !isFromProgram(record.active)) return [];
  return [packageRef(record.name), ...(record.active?.objects ?? [])].map(({ kind, name }) => `${kind} ${name}`);
}

/** Describes a run's current hook, for example `the pre-upgrade hook Job migrate`. */
export function describeHook(record: PackageRecord, { event, done }: HookRun): string {
  const hook = hooksOf(latestOf(record), event)[done];
  return hook === undefined ? `the ${event} hooks` : `the ${event} hook ${hook.kind} ${hook.name}`;
}

/** The objects to apply. They include the next render's `crds/`, which must be applied before its `pre-*` hooks run. */
function objectsOf({ active, next }: PackageRecord): readonly ManifestObject[] {
  const objects = active?.objects ?? [];
  if (next === undefined) return objects;
  const crds = next.objects.filter(isFromCrds);
  const replaced = new Set(crds.map(identityOf));
  return [...crds, ...objects.filter((object) => !replaced.has(identityOf(object)))];
}

function aliasesOf(found: FoundPackage | AliasedPackage): NonNullable<PackageView["aliases"]> {
  if (found.kind === "invalid") return [];
  return "aliasOf" in found && found.aliasOf !== undefined ? [found.legacyInput, found.aliasOf] : [found.legacyInput];
}

function isHookOf(render: Render | undefined, { kind, namespace, name }: ObjectRef): boolean {
  const hooks = render?.hooks.filter(({ hooks: events }) => events?.some((event) => event.endsWith("-upgrade")));
  return hookRefs(render, hooks).some(
    (hook) => hook.kind === kind && hook.name === name && [hook.namespace, ""].includes(namespace),
  );
}

function problemsOf(found: FoundPackage, { record, situation, error }: PackageState): readonly Problem[] {
  if (found.kind === "invalid") return found.problems;
  // A failed hook no longer matters if the files have changed, or if a user has pinned a version, which runs no hooks.
  const isObsolete = needsRender(record, situation) || (!situation.isFollowing && situation.isReviewed === true);
  const message = error ?? (isObsolete ? undefined : record.run?.failure?.message);
  if (message === undefined) return [];
  const problem = packageProblem(found.folder, { message });
  // Attribute the error to this package only, so that it blocks no other add-on's prunes. The package's files are readable,
  // so they cannot be hiding another add-on's objects. A failed hook blocks no prune at all, because the render succeeded
  // and the package's objects are known.
  return [
    { ...problem, ...(record.run !== undefined && { holds: false }), named: { kind: "Addon", name: record.name } },
  ];
}

function warningsOf(active: Render | undefined, { record, situation, warning }: PackageState): readonly string[] {
  const [{ name, run, lostNamespace }, { now }] = [record, situation];
  const warnings = [...(active?.warnings ?? [])];
  warnings.push(...unreadWarnings(situation.found));
  for (const object of keptValuesOf(situation.found))
    warnings.push(
      `the optional ${object} is gone, and its last values stay: restore it, or run keelson refresh ${name}`,
    );
  if (situation.found !== undefined && "dueMerged" in situation.found)
    warnings.push(
      `a targetPath of spec.valuesFrom is now applied last, which changes the chart's values at its next upgrade: check them, and run keelson refresh ${name}, which also replaces its generated values`,
    );
  if (run?.startedAt !== undefined && now >= run.startedAt + SLOW_HOOK_MS)
    warnings.push(
      `${describeHook(record, run)} has not ended after 10 minutes: check its Pod, or get past it with hooks: Skip`,
    );
  if (run === undefined && lostNamespace !== undefined && lostNamespace.uid === situation.namespaceUid)
    warnings.push(
      lostNamespace.doubt === undefined
        ? `the Namespace ${active?.namespace} was recreated after the hooks had run: run keelson refresh ${name} to run the install hooks again`
        : `${lostNamespace.doubt}: restore the rest, or the next upgrade needs a confirmation`,
    );
  if (warning !== undefined)
    warnings.push(`the chart could not be rendered for the cluster's new version or APIs: ${warning}`);
  if (active?.needsRefresh === true)
    warnings.push(
      `the chart renders differently for the cluster's new version or APIs: run keelson refresh ${name}, which also replaces its generated values`,
    );
  if (active?.expiry !== undefined && active.expiry.at - now < EXPIRY_WARNING_MS) {
    const day = new Date(active.expiry.at).toISOString().slice(0, 10);
    warnings.push(
      `the certificate in ${active.expiry.object} is valid until ${day}: replace it, or run keelson refresh ${name} if the chart generates it`,
    );
  }
  return warnings;
}
