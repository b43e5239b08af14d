import {
  type DesiredObject,
  desiredTree,
  dropsStoredVersion,
  initialTree,
  mayRecreate,
  previewWrite,
  refOfStep,
  type SetIdentity,
  type Step,
  storageMigration,
  writesResourceOf,
} from "../../engine/index.ts";
import { isKeelsonError, type KeelsonError } from "../../errors/index.ts";
import type { KubeClient } from "../../kube/index.ts";
import {
  equalJson,
  fieldDiff,
  type KubeObject,
  maskedPaths,
  maskSecretPair,
  type ObjectRef,
  ParentRepair,
  stringifyJson,
} from "../../object/index.ts";
import { readinessOf } from "../../readiness/index.ts";
import type { FieldChange, TakesReport } from "../reports.ts";

/** The context for computing a diff. */
export interface DiffContext {
  readonly client: KubeClient;
  readonly identity: SetIdentity;
  readonly signal: AbortSignal;
  /** All steps of the plan. Used to detect an object that cannot be dry-run yet, because the plan creates its namespace. */
  readonly steps: readonly Step[];
  /** Called with each warning of the dry run. */
  readonly onWarning?: (text: string) => void;
  /** Called with the live object that the step would change. */
  readonly onLive?: (object: KubeObject) => void;
}

/** A step's field changes. For a deletion, `takes` counts the objects that are deleted along with the object. */
export interface StepDiff {
  readonly diff: readonly FieldChange[];
  readonly takes: readonly TakesReport[];
  /** Set if the change replaces running Pods. */
  readonly restarts?: true;
  /** Set if the change requires deleting and recreating the object. */
  readonly recreates?: true;
  /** Set if only the annotations that list masked fields change. */
  readonly isOnlyMasks?: true;
  /** Describes any work beyond the usual single request, such as a storage migration. */
  readonly remark?: string;
}

const NOTHING: StepDiff = { diff: [], takes: [] };

/**
 * Computes a step's field diff from a server-side dry run, so that it includes defaults, webhooks and conversions.
 * Secrets and masked fields have no values. Rejects with the server's error if the server rejects the object.
 */
export async function diffOfStep(step: Step, context: DiffContext): Promise<StepDiff> {
  switch (step.kind) {
    case "create":
    case "apply":
      return diffOfApply(step.desired, context).catch((error: unknown) => diffBeforeCrd(error, step, context));
    case "ensure":
      return diffOfCreate(step.desired, context).catch((error: unknown) => diffBeforeCrd(error, step, context));
    case "delete":
      return { diff: [], takes: await takenBy(step.live.ref, context) };
    default:
      return NOTHING;
  }
}

async function diffOfApply(desired: DesiredObject, context: DiffContext): Promise<StepDiff> {
  const { client, identity, signal } = context;
  const { resource, ref } = desired;
  if (resource === undefined) return NOTHING;
  const target = { namespace: ref.namespace, name: ref.name };
  const tree = desiredTree(desired, identity);
  const before = await client.get(resource, target, { signal }).catch(absent);
  if (before !== undefined) context.onLive?.(before);
  try {
    const object = await previewWrite(context, { desired, resource, live: before }, signal);
    const diff = changesOf(before, object);
    if (before !== undefined && diff.length === 0 && hasOtherMasks(before, object))
      return { ...NOTHING, isOnlyMasks: true };
    const isRestart = before !== undefined && RESTARTING.has(ref.kind) && diff.some(isOfPodTemplate);
    return { diff, takes: [], ...(isRestart ? { restarts: true } : {}) };
  } catch (error) {
    if (isBeforeItsTime(error, desired, context)) return { diff: changesOf(before, tree), takes: [] };
    const object = { live: before, tree };
    const remark = (await migrationOf(error, object, context)) ?? repairOf(error, desired, object);
    // Return only the remark, without a diff: the dry run cannot succeed until the migration or repair has been done.
    if (remark !== undefined)
      return { ...NOTHING, remark, ...(isRecreated(error, desired, before) && { recreates: true }) };
    const replaced = await diffOfReplacement(error, { ...object, desired }, context);
    if (replaced !== undefined) return replaced;
    throw error;
  }
}

/**
 * An apply can be rejected only because of what it is merged with, and Keelson then replaces the parent of the field. If the
 * API server rejects each such patch too, the manifest itself is invalid, and this returns undefined.
 */
async function diffOfReplacement(
  error: unknown,
  { live, tree, desired: { resource, ref } }: Pair & { readonly desired: DesiredObject },
  { client, identity, signal }: DiffContext,
): Promise<StepDiff | undefined> {
  if (live === undefined || resource === undefined || !isKeelsonError(error, "Invalid")) return undefined;
  const repair = new ParentRepair(tree, error.causes);
  const options = { fieldManager: identity.manager, dryRun: true, signal } as const;
  // The object may change meanwhile, and a dry run needs no precondition.
  for (let patch = repair.next(live); patch !== undefined; patch = repair.next(live)) {
    try {
      const body = stringifyJson(patch.slice(1));
      const { object } = await client.patch(resource, ref, { type: "json", body }, options);
      // The apply that follows the patch cannot be tried, so its changes are taken from the manifest.
      const declared = changesOf(object, tree).filter(({ after }) => after !== undefined);
      const diff = [...changesOf(live, object), ...declared];
      const remark = `a field that server-side apply cannot change is replaced${rejectedFields(error)}`;
      return {
        diff,
        takes: [],
        remark,
        ...(RESTARTING.has(ref.kind) && diff.some(isOfPodTemplate) && { restarts: true }),
      };
    } catch (refusal) {
      if (!isKeelsonError(refusal, "Invalid", "Immutable")) throw refusal;
      repair.patchRefused(refusal.causes);
    }
  }
  return undefined;
}

/**
 * Handles a custom resource that its current schema rejects. If the plan changes that schema, shows the fields that the
 * manifest sets. Otherwise rethrows.
 */
async function diffBeforeCrd(
  error: unknown,
  step: Step & { readonly desired: DesiredObject },
  { client, identity, steps, signal }: DiffContext,
): Promise<StepDiff> {
  const { resource, ref } = step.desired;
  const hasNewCrd = steps.some(
    (each) =>
      each.kind === "apply" && each.live.applied !== each.desired.digest && writesResourceOf(each.desired.ref, step),
  );
  if (resource === undefined || !hasNewCrd || !isKeelsonError(error, "SchemaError", "Invalid")) throw error;
  const before = await client.get(resource, ref, { signal }).catch(absent);
  const diff = changesOf(before, desiredTree(step.desired, identity)).filter(({ after }) => after !== undefined);
  return { diff, takes: [], remark: "its current CRD rejects it, and it cannot be checked against the new one yet" };
}

/** The live object (undefined if it does not exist) and the desired one. */
interface Pair {
  readonly live: KubeObject | undefined;
  readonly tree: KubeObject;
}

/** Describes the storage migration that a CRD needs before it can drop a version. */
async function migrationOf(error: unknown, { live, tree }: Pair, context: DiffContext): Promise<string | undefined> {
  const migration = live === undefined || !dropsStoredVersion(error) ? undefined : storageMigration(live, tree);
  if (migration === undefined) return undefined;
  const { dropped, storage, resource } = migration;
  const served = (await context.client.discovery.preferred(resource, context.signal)) ?? resource;
  const [found] = await count([served], "", context);
  const objects = `${found?.count ?? 0} ${resource.kind}`;
  return `it drops ${dropped.join(", ")}: first ${objects} are rewritten in ${storage}, then status.storedVersions is updated`;
}

/** Describes how Keelson would automatically recover from this rejection of an apply; undefined if it cannot recover. */
function repairOf(error: unknown, desired: DesiredObject, object: Pair): string | undefined {
  if (object.live === undefined) return undefined;
  if (isKeelsonError(error) && isRecreated(error, desired, object.live))
    return `an immutable field changes: it is deleted and recreated${rejectedFields(error)}`;
  return isKeelsonError(error, "TrackingUnreliable")
    ? "managedFields name a version that is no longer served: migrated first"
    : undefined;
}

function isRecreated(error: unknown, desired: DesiredObject, live: KubeObject | undefined): boolean {
  return live !== undefined && isKeelsonError(error, "Immutable") && mayRecreate(desired, readinessOf(live).kind);
}

/** Lists the rejected fields. The server's message is not used, because it quotes the whole value, such as a Pod template. */
function rejectedFields({ causes }: KeelsonError): string {
  const fields = new Set(causes.flatMap(({ field }) => field ?? []));
  return fields.size === 0 ? "" : ` (${[...fields].join(", ")})`;
}

async function diffOfCreate(desired: DesiredObject, context: DiffContext): Promise<StepDiff> {
  const { identity, signal } = context;
  const { resource } = desired;
  if (resource === undefined) return NOTHING;
  const tree = initialTree(desired, identity) ?? desiredTree(desired, identity);
  try {
    const object = await previewWrite(context, { desired, resource, live: undefined }, signal);
    return { diff: changesOf(undefined, object), takes: [] };
  } catch (error) {
    if (isKeelsonError(error, "AlreadyExists")) return NOTHING;
    if (isBeforeItsTime(error, desired, context)) return { diff: changesOf(undefined, tree), takes: [] };
    throw error;
  }
}

/** The workload kinds that replace their Pods when the Pod template changes. */
const RESTARTING: ReadonlySet<string> = new Set(["Deployment", "DaemonSet", "StatefulSet"]);

function isOfPodTemplate({ path }: FieldChange): boolean {
  return path === "spec.template" || path.startsWith("spec.template.");
}

function hasOtherMasks(before: KubeObject, after: KubeObject): boolean {
  return !equalJson(maskedPaths(before.metadata.annotations), maskedPaths(after.metadata.annotations));
}

function changesOf(before: KubeObject | undefined, after: KubeObject): readonly FieldChange[] {
  const was = before === undefined ? undefined : withoutNotes(before);
  const masked = maskSecretPair(was, withoutNotes(before === undefined ? withoutBookkeeping(after) : after));
  return fieldDiff(masked.before, masked.after).map(({ path, before: was, after: will }) => ({
    path,
    ...(was === undefined ? {} : { before: was }),
    ...(will === undefined ? {} : { after: will }),
  }));
}

/** Bookkeeping annotations of Keelson, kubectl and controllers, which are omitted from diffs. */
const NOTES: ReadonlySet<string> = new Set([
  "keelson.dev/denies",
  "keelson.dev/applied",
  "keelson.dev/adopted",
  "kubectl.kubernetes.io/last-applied-configuration",
  "deployment.kubernetes.io/revision",
]);

function withoutNotes(object: KubeObject): KubeObject {
  const { annotations, ...metadata } = object.metadata;
  const shown = Object.entries(annotations ?? {}).filter(([name]) => !NOTES.has(name));
  return shown.length === 0
    ? { ...object, metadata }
    : { ...object, metadata: { ...metadata, annotations: Object.fromEntries(shown) } };
}

/** Removes the metadata that the server generated for this dry run. The diff of a new object would otherwise show it. */
function withoutBookkeeping(object: KubeObject): KubeObject {
  const {
    managedFields: _1,
    uid: _2,
    creationTimestamp: _3,
    resourceVersion: _4,
    generation: _5,
    ...metadata
  } = object.metadata;
  return { ...object, metadata };
}

/**
 * Whether a dry run failed only because the object's kind or namespace does not exist yet. The plan then shows the manifest
 * instead of the dry run's result.
 */
function isBeforeItsTime(error: unknown, { ref }: DesiredObject, { steps }: DiffContext): boolean {
  if (isKeelsonError(error, "NoMatch")) return true;
  if (!isKeelsonError(error, "NamespaceNotFound")) return false;
  return steps.some((step) => {
    const { kind, name } = refOfStep(step);
    return "desired" in step && kind === "Namespace" && name === ref.namespace;
  });
}

function absent(error: unknown): undefined {
  if (isKeelsonError(error, "NotFound", "NamespaceNotFound", "NoMatch")) return undefined;
  throw error;
}

/** Kinds that are created automatically, and so are not counted as the contents of a Namespace. */
const OF_EVERY_NAMESPACE: ReadonlySet<string> = new Set(["Event", "EndpointSlice", "Lease"]);

/** Counts by kind the objects that are deleted with a Namespace (its contents) or a CRD (its custom resources). */
async function takenBy(ref: ObjectRef, context: DiffContext): Promise<readonly TakesReport[]> {
  const { client, signal } = context;
  const resources = await client.discovery.all(signal);
  const listable = resources.filter(({ verbs }) => verbs.includes("list"));
  if (ref.kind === "Namespace" && ref.group === "") {
    const seen = new Set<string>();
    const kinds = listable.filter(({ namespaced, kind, group }) => {
      const isFirst = !seen.has(`${kind}.${group}`);
      seen.add(`${kind}.${group}`);
      return namespaced && isFirst && !OF_EVERY_NAMESPACE.has(kind);
    });
    return count(kinds, ref.name, context);
  }
  if (ref.kind !== "CustomResourceDefinition") return [];
  const dot = ref.name.indexOf(".");
  const [plural, group] = [ref.name.slice(0, dot), ref.name.slice(dot + 1)];
  const kind = listable.find((each) => each.group === group && each.resource === plural);
  return kind === undefined ? [] : count([kind], "", context);
}

async function count(
  kinds: Awaited<ReturnType<KubeClient["discovery"]["all"]>>,
  namespace: string,
  { client, signal }: DiffContext,
): Promise<readonly TakesReport[]> {
  const counts = await Promise.all(
    kinds.map(async (resource) => {
      let total = 0;
      try {
        for await (const page of client.list(resource, { namespace, metadataOnly: true, signal }))
          total += page.objects.length;
      } catch (error) {
        if (!isKeelsonError(error) || error.code === "Aborted") throw error;
      }
      return { kind: resource.kind, count: total };
    }),
  );
  return counts.filter((each) => each.count > 0);
}
