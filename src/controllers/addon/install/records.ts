// The state transitions of a package's record. An installation or upgrade applies `crds/`, runs the `pre-*` hooks, applies
// the objects, and runs the `post-*` hooks. Does no I/O.

import type { HookEvent, HookFailure, HookRef, HookRun, PackageRecord, Render } from "../../../history/index.ts";
import type { ManifestObject } from "../../../manifest/index.ts";
import { treeOf } from "../../../manifest/index.ts";
import { compareText, hasProtection } from "../../../object/index.ts";

/** Helm's order of kinds, for hooks of equal weight and name. Other kinds follow alphabetically. */
const KINDS = (
  "PriorityClass Namespace NetworkPolicy ResourceQuota LimitRange PodDisruptionBudget ServiceAccount Secret ConfigMap StorageClass " +
  "PersistentVolume PersistentVolumeClaim CustomResourceDefinition ClusterRole ClusterRoleBinding Role RoleBinding Service " +
  "DaemonSet Pod ReplicationController ReplicaSet Deployment HorizontalPodAutoscaler StatefulSet Job CronJob IngressClass Ingress " +
  "APIService MutatingWebhookConfiguration ValidatingWebhookConfiguration"
).split(" ");
/** Maximum number of hook objects in a record. The list can grow, because a chart may put its version into hook names. */
const MAX_HOOK_OBJECTS = 500;
const FIRST_RETRY_MS = 60_000;
const LAST_RETRY_MS = 3_600_000;

/** Whether a render has hooks that run for an event. */
export function hasHooks(render: Render | undefined, event: HookEvent): boolean {
  return !isSkipped(render, event) && render?.hooks.some(({ hooks }) => hooks?.includes(event)) === true;
}

/**
 * Whether an event's hooks are skipped. An EnsureExists package skips its upgrade hooks, because its objects are never
 * upgraded.
 */
export function isSkipped(render: Render | undefined, event: HookEvent): boolean {
  return render?.skipsHooks === true || (render?.isEnsureExists === true && event.endsWith("-upgrade"));
}

/** The hooks of an event in Helm's order, even if they are skipped. */
export function hooksOf(render: Render | undefined, event: HookEvent): readonly ManifestObject[] {
  const weight = (hook: ManifestObject): number =>
    Number(/^[+-]?\d+$/.exec(treeOf(hook).metadata.annotations?.["helm.sh/hook-weight"] ?? "")?.[0] ?? 0);
  const rank = ({ kind }: ManifestObject): number => KINDS.indexOf(kind) + 1 || KINDS.length + 1;
  return (render?.hooks ?? [])
    .filter(({ hooks }) => hooks?.includes(event))
    .sort(
      (a, b) =>
        weight(a) - weight(b) || compareText(a.name, b.name) || rank(a) - rank(b) || compareText(a.kind, b.kind),
    );
}

/** The hooks of an event in Helm's order; none if they are skipped. */
export function hooksToRun(render: Render | undefined, event: HookEvent): readonly ManifestObject[] {
  return isSkipped(render, event) ? [] : hooksOf(render, event);
}

/** Names the hooks of these events for a message, in the order in which they run: `pre-upgrade Job migrate`. */
export function hookNames(render: Render | undefined, events: readonly HookEvent[]): readonly string[] {
  return events.flatMap((event) => hooksToRun(render, event).map(({ kind, name }) => `${event} ${kind} ${name}`));
}

/** The newest render of a record. Its hooks are the ones that run. */
export function latestOf({ next, active }: PackageRecord): Render | undefined {
  return next ?? active;
}

/**
 * Whether Helm or kustomize made a render. Such a render has the field `files`, unless an earlier Keelson release stored it.
 * In that case, a chart is still recognized by the field `chart`, and a kustomization gets `files` once the source matches it.
 */
export function isFromProgram(render: Render | undefined): boolean {
  return (render?.chart ?? render?.files) !== undefined;
}

/** A new hook run for an event, with no hook started yet. */
export function newRun(id: string, event: HookEvent): HookRun {
  return { id, event, done: 0, failures: 0 };
}

/** Whether a run executes pre-delete or post-delete hooks. */
export function isRemoval(run: HookRun | undefined): boolean {
  return run?.event.endsWith("-delete") === true;
}

/**
 * Returns the record updated to begin an installation of `next`, or an upgrade to it. Without `pre-*` hooks, `next` becomes
 * active at once. The exception is the take-over of a Helm release, whose existing objects must be applied once before the
 * upgrade.
 */
export function withRender(record: PackageRecord, next: Render, id: string): PackageRecord {
  const run = newRun(id, record.isInstalled ? "pre-upgrade" : "pre-install");
  const begun = { ...record, next, run };
  return hasHooks(next, run.event) || record.isMigrating === true ? begun : afterHooks(begun, run);
}

/**
 * Marks `run` as started at the time `now`, and records the objects that its hooks will create. Call this before creating
 * the first hook's object, and before retrying a failed hook.
 */
export function withStart(record: PackageRecord, run: HookRun, now: number): PackageRecord {
  const render = latestOf(record);
  const all = [...(record.hookObjects ?? []), ...hookRefs(render, hooksOf(render, run.event))];
  const hookObjects = [...new Map(all.map((each) => [hookKey(each), each])).values()].slice(-MAX_HOOK_OBJECTS);
  // Post-delete hooks start once the objects are deleted, so mark the package as uninstalled. If it is added again after
  // that, it gets an installation, not an upgrade.
  return {
    ...(run.event === "post-delete" ? uninstalled(record) : record),
    hookObjects,
    run: { ...run, startedAt: now },
  };
}

/** The record of a package whose objects were deleted. It keeps the last render, whose Jobs a reinstallation runs again. */
export function uninstalled(record: PackageRecord): PackageRecord {
  const ended = { next: undefined, run: undefined, owesHooks: false, owesCleanup: undefined, isInstalled: false };
  const last = record.active ?? record.next;
  return { ...record, ...ended, active: last && { ...last, succeededJobs: undefined }, isUninstalled: true };
}

/** The record after all hooks of a run have succeeded. */
export function afterHooks(record: PackageRecord, { id, event }: HookRun): PackageRecord {
  if (event === "pre-delete") return { ...record, run: newRun(id, "post-delete") };
  if (event.startsWith("post-"))
    return { ...record, run: undefined, owesHooks: false, isInstalled: record.isUninstalled !== true };
  const run = newRun(id, postEventOf(event));
  const { next } = record;
  const isDeferred = event === "pre-upgrade" && next?.chart !== undefined && next.isEnsureExists === true;
  const activated = {
    ...record,
    active: isDeferred ? { ...next, owesUpgrade: true } : next,
    next: undefined,
    run,
    owesHooks: true,
    isInstalled: true,
    namespaceUid: undefined,
    lostNamespace: undefined,
  };
  return hasHooks(record.next, run.event) ? activated : afterHooks(activated, run);
}

/** Maps `pre-install` to `post-install`, and `pre-upgrade` to `post-upgrade`. */
export function postEventOf(event: HookEvent): HookEvent {
  return event.endsWith("-install") ? "post-install" : "post-upgrade";
}

/** Updates a {@link HookRun} after its current hook has failed at the time `now`, and sets the time of the retry. */
export function afterFailure(
  { id, event, done, failures }: HookRun,
  { message, retry }: Omit<HookFailure, "retryAt">,
  now: number,
): HookRun {
  const retryAt = now + Math.min(LAST_RETRY_MS, FIRST_RETRY_MS * 2 ** failures);
  return { id, event, done, failures: failures + 1, failure: { message, retryAt, retry } };
}

/**
 * The objects that a package's hooks may have left in the cluster. Includes all hooks of the active and next render,
 * because earlier Keelson releases did not store `hookObjects`.
 */
export function hookObjectsOf({ hookObjects = [], active, next }: PackageRecord): readonly HookRef[] {
  const all = [...hookObjects, ...hookRefs(active), ...hookRefs(next)];
  return [...new Map(all.map((each) => [hookKey(each), each])).values()];
}

/** Whether the active or pending render protects the hook. The object lacks that protection if the hook has not run since. */
export function isProtectedInChart(ref: HookRef, record: PackageRecord): boolean {
  return [record.active, record.next].some((render) => {
    const hooks = render?.hooks.filter((hook) => hook.name === ref.name && hasProtection(treeOf(hook).metadata));
    return hookRefs(render, hooks).some((each) => hookKey(each) === hookKey(ref));
  });
}

/** References to hooks of a render; by default to all of them. */
export function hookRefs(
  render: Render | undefined,
  hooks: readonly ManifestObject[] = render?.hooks ?? [],
): readonly HookRef[] {
  return hooks.map(({ apiVersion, kind, name, namespace = render?.namespace ?? "" }) => ({
    apiVersion,
    kind,
    namespace,
    name,
  }));
}

/** The key that identifies a hook's object. */
export function hookKey({ kind, namespace, name }: HookRef): string {
  return `${kind} ${namespace} ${name}`;
}
