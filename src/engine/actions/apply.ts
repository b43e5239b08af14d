import { isKeelsonError, KeelsonError } from "../../errors/index.ts";
import type { ApiResource, WriteResult } from "../../kube/index.ts";
import {
  describeRef,
  dropUpdateEntry,
  entryOf,
  equalJson,
  type FieldSet,
  giveUpPatch,
  isJsonObject,
  type JsonPatch,
  type KubeObject,
  leakPatch,
  type ManagersMigration,
  migrateApiVersion,
  ParentRepair,
  restoreOwnershipPatch,
  stringifyJson,
} from "../../object/index.ts";
import type { Executed } from "../change-set.ts";
import { type Cluster, recordOf, targetOf } from "../cluster.ts";
import type { DesiredObject } from "../desired.ts";
import { bodyOf, desiredTree, ignoresFields, initialTree, treeOnto } from "../desired-tree.ts";
import type { ApplyStep, CreateStep } from "../step.ts";
import { yieldsFields } from "../yielded-fields.ts";
import { isAdoption } from "./adoption.ts";
import { handOverOf } from "./hand-over.ts";
import { rejectIfHeadless } from "./headless.ts";
import { heldRecreationOf } from "./held-change.ts";
import { dropsStoredVersion, migrateStorage, storageMigration } from "./migrate-storage.ts";
import { mayRecreate, recreate } from "./recreate.ts";
import { sendDroppingNulls } from "./rejected-nulls.ts";
import { driftOfReplaced } from "./replaced-object.ts";
import { soleOwnershipOf, takeoverOf } from "./takeover.ts";

/** Maximum number of read-and-patch attempts on an object that keeps changing. */
const MAX_ATTEMPTS = 4;
/** Errors with which the server may reject our patch, other than a conflict. */
const REFUSALS = ["Invalid", "Immutable", "BadRequest", "Forbidden"] as const;

const TOOK_OVER = "took over the fields of its former field manager";
const UNKNOWN_FIELDS =
  "it was restored without managedFields, and its manifest has changed since the backup: fields that only the earlier manifest had are not removed";

/** The state of one apply of an object, shared by all its retries and repairs. */
interface Attempt {
  readonly cluster: Cluster;
  readonly step: ApplyStep | CreateStep;
  readonly desired: DesiredObject;
  readonly resource: ApiResource;
  readonly signal: AbortSignal;
  /** The object to apply; see {@link sendApply}. */
  tree: KubeObject;
  readonly isAdopted: boolean;
  /** The uid that the object must have; undefined if it may be created. */
  uid: string | undefined;
  /** The resourceVersion that the first write requires. Undefined if any version will do, and after the first write. */
  onlyAt: string | undefined;
  readonly mayRecreate: boolean;
  /** Whether the live object must be read first, because the request body depends on it. */
  readonly needsLive: boolean;
  readonly remarks: string[];
  readonly warnings: Set<string>;
  /**
   * Fields that lost their owner because `takeOver` dropped a managedFields entry. If such a field still has no owner after
   * the apply, it is deleted.
   */
  readonly orphaned: FieldSet[];
}

/**
 * Applies one object in Reconcile mode: takes over fields from client-side tools, then sends a forced server-side apply.
 *
 * Repairs the object if an apply alone can never succeed. That happens if a list item's key or a one-of field (such as a
 * volume's type) changed, or if managedFields name a removed API version. If the repair fails too, rejects with the API
 * server's error as a KeelsonError.
 */
export async function applyObject(
  cluster: Cluster,
  step: ApplyStep | CreateStep,
  signal: AbortSignal,
): Promise<Executed> {
  const { desired } = step;
  const { resource } = desired;
  if (resource === undefined) throw new KeelsonError("NoMatch", `${describeRef(desired.ref)}: its kind is not served`);
  const uid = step.kind === "apply" ? step.live.uid : undefined;
  const isAdopted = step.kind === "apply" && isAdoption(step, cluster.identity);
  const tree = desiredTree(desired, cluster.identity, isAdopted);
  const attempt: Attempt = {
    cluster,
    step,
    desired,
    resource,
    signal,
    tree,
    isAdopted,
    uid,
    onlyAt: step.kind === "apply" && step.isBound === true ? step.live.resourceVersion : undefined,
    mayRecreate: mayRecreate(desired, step.kind === "apply" ? step.live.readiness : undefined),
    needsLive: ignoresFields(desired) || (step.kind === "apply" && yieldsFields(desired, step.live)),
    remarks: [],
    warnings: new Set(),
    orphaned: [],
  };
  if (step.kind === "apply") await prepareOwnership(attempt, step);
  else if (step.reason.kind === "deleted") attempt.remarks.push(...(await driftOfReplaced(cluster, attempt, signal)));
  return finish(attempt, step, await applyWithRepairs(attempt));
}

/** Edits managedFields so that the apply drops the fields that were removed from the manifest, and no others. */
async function prepareOwnership(attempt: Attempt, { live, desired, reason }: ApplyStep): Promise<void> {
  // Objects of packages (add-ons with a `keelson.yaml`) have their own field manager. So if the object moved into or out of
  // a package, take its fields over from our previous manager. `needsTakeover` was computed too early to cover this.
  const hasMoved = live.hasApplyEntry && (live.package === undefined) !== (desired.manifest.package === undefined);
  if (live.applied === undefined && live.managerMarks !== undefined) await handOver(attempt);
  if (live.needsTakeover || hasMoved) await takeOver(attempt);
  if (!live.isTrackingReliable) await migrateVersions(attempt);
  if (reason.kind !== "changed") return;
  if (live.hasInstaller === true || live.managerMarks !== undefined)
    await patchLive(attempt, (object) => soleOwnershipOf(object, attempt.cluster.identity, "change")?.patch);
  await giveUp(attempt);
}

/** Kinds that users or autoscalers may scale. */
const SCALED: ReadonlySet<string> = new Set(["Deployment", "ReplicaSet", "ReplicationController", "StatefulSet"]);

/**
 * Removes some fields from our managedFields entry, so that an apply that omits them does not delete them. The fields are
 * those in `keelson.dev/ignore-fields`, and `spec.replicas` if the manifest omits it. Returns the object if it was patched.
 * If an apply has just set the ignored fields, pass that apply's object as `applied`.
 */
async function giveUp(attempt: Attempt, applied?: KubeObject): Promise<KubeObject | undefined> {
  const {
    cluster: { identity },
    desired,
    tree,
    isAdopted,
  } = attempt;
  const omitsReplicas = SCALED.has(tree.kind) && isJsonObject(tree.spec) && tree.spec.replicas === undefined;
  if (!omitsReplicas && !ignoresFields(desired)) return undefined;
  const trees = {
    desired: desiredTree(desired, identity, isAdopted),
    initial: applied ?? initialTree(desired, identity),
  };
  return patchLive(attempt, (live) => giveUpPatch(live, identity.manager, trees));
}

async function applyWithRepairs(attempt: Attempt): Promise<WriteResult> {
  const used = new Set<Repair>();
  for (;;) {
    try {
      return await sendApply(attempt);
    } catch (error) {
      const repair = isKeelsonError(error) ? repairFor(error, attempt) : undefined;
      if (!isKeelsonError(error) || repair === undefined || used.has(repair)) throw error;
      used.add(repair);
      const result = await REPAIRS[repair](attempt, error);
      if (result !== undefined) return result;
    }
  }
}

/** Repairs for a rejected apply; each is tried once. If a repair returns undefined, the apply is sent again. */
type Repair = "migrate" | "migrate-storage" | "recreate" | "replace-parents";

const REPAIRS: Readonly<Record<Repair, (attempt: Attempt, refusal: KeelsonError) => Promise<WriteResult | undefined>>> =
  {
    migrate: migrateVersions,
    "migrate-storage": migrateStored,
    recreate: recreateInstead,
    "replace-parents": replaceParents,
  };

function repairFor(error: KeelsonError, attempt: Attempt): Repair | undefined {
  if (isUidMismatch(error)) throw replacedMeanwhile(attempt.desired, error);
  if (error.code === "TrackingUnreliable") return "migrate";
  if (error.code === "Immutable" && attempt.mayRecreate) return "recreate";
  if (dropsStoredVersion(error)) return "migrate-storage";
  if (error.code === "Invalid" && attempt.uid !== undefined) return "replace-parents";
  return undefined;
}

async function recreateInstead(attempt: Attempt): Promise<WriteResult> {
  const { cluster, step, desired, signal } = attempt;
  const held = await heldRecreationOf(cluster, step, signal);
  if (held !== undefined && cluster.isConfirmed?.(held.digest) !== true) throw held;
  attempt.remarks.push("recreated: an immutable field changed");
  const initial = initialTree(desired, cluster.identity);
  const result = await sendDroppingNulls(initial ?? attempt.tree, (tree) =>
    recreate(cluster, desired, { tree, signal }),
  );
  // The recreated object has a new uid. Forget the resourceVersion and the unowned fields of the old object.
  [attempt.uid, attempt.onlyAt, attempt.orphaned.length] = [result.object.metadata.uid, undefined, 0];
  return initial === undefined ? result : { ...result, object: (await giveUp(attempt)) ?? result.object };
}

/** Whether the object was replaced by one with a different uid. */
function isUidMismatch(error: KeelsonError): boolean {
  return error.causes.some((cause) => cause.field === "metadata.uid");
}

/** Applies the manifest. If some fields are left to other managers, reads the live object first to build the request. */
async function sendApply(attempt: Attempt): Promise<WriteResult> {
  const {
    cluster: { client, identity },
    resource,
    desired,
    isAdopted,
    signal,
  } = attempt;
  if (!attempt.needsLive) return sendTree(attempt);
  const plain = desiredTree(desired, identity, isAdopted);
  const live = await client.get(resource, targetOf(desired.ref), { signal }).catch((error: unknown) => {
    if (!isKeelsonError(error, "NotFound", "NamespaceNotFound")) throw error;
    return undefined;
  });
  if (live !== undefined) requireSame(attempt, live);
  attempt.tree =
    live === undefined ? (initialTree(desired, identity) ?? plain) : treeOnto(live, desired, { identity, isAdopted });
  if (equalJson(attempt.tree, plain)) return sendTree(attempt);
  const result = await sendTree(attempt, live?.metadata);
  return { ...result, object: (await giveUp(attempt, attempt.tree)) ?? result.object };
}

async function sendTree(attempt: Attempt, onto?: KubeObject["metadata"]): Promise<WriteResult> {
  const { cluster, resource, desired, signal } = attempt;
  const { uid = attempt.uid, resourceVersion = attempt.onlyAt } = onto ?? {};
  const options = { fieldManager: cluster.identity.manager, force: true, signal } as const;
  const result = await sendDroppingNulls(attempt.tree, (tree) =>
    cluster.client.apply(resource, targetOf(desired.ref), bodyOf(tree, uid, resourceVersion), options),
  );
  attempt.onlyAt = undefined;
  for (const warning of result.warnings) attempt.warnings.add(warning);
  rejectIfHeadless(result.object, desired);
  return result;
}

/**
 * Makes Keelson the only owner of the fields that it applied. Does so only on the first apply to an object that already
 * existed, or that was restored from a backup. Returns the patched object, or undefined if no patch was needed.
 */
async function completeAdoption(
  attempt: Attempt,
  step: ApplyStep | CreateStep,
  result: WriteResult,
): Promise<KubeObject | undefined> {
  const isFirst =
    step.kind === "apply"
      ? (step.live.applied === undefined && !step.live.hasApplyEntry) || step.live.isRestored === true
      : step.reason.kind === "missing";
  const compute = (live: KubeObject): JsonPatch | undefined =>
    soleOwnershipOf(live, attempt.cluster.identity, "adoption")?.patch;
  return isFirst && !result.created && compute(result.object) !== undefined ? patchLive(attempt, compute) : undefined;
}

/** Whether our managedFields entry is missing, although `keelson.dev/applied` shows that we applied the object. */
function wasWiped(step: ApplyStep | CreateStep): boolean {
  return step.kind === "apply" && !step.live.hasApplyEntry && step.live.applied !== undefined;
}

/** Fixes field ownership after an apply. If the object is not cached, only the response reveals ownership problems. */
async function finish(attempt: Attempt, step: ApplyStep | CreateStep, first: WriteResult): Promise<Executed> {
  const { cluster, desired } = attempt;
  let result = first;
  let live = await recordOf(cluster, result.object, desired);
  const isFirst = step.kind === "apply" ? step.live.applied === undefined : step.reason.kind === "missing";
  // The object was not cached, or its manager has applied it once more since.
  if (isFirst && !result.created && live.managerMarks !== undefined && (await handOver(attempt))) {
    result = await sendApply(attempt);
    live = await recordOf(cluster, result.object, desired);
  }
  if (live.needsTakeover && !result.created) {
    await takeOver(attempt);
    result = await sendApply(attempt);
    live = await recordOf(cluster, result.object, desired);
  }
  if (wasWiped(step)) {
    const restored = await patchLive(attempt, (object) => restoreOwnershipPatch(object, cluster.identity.manager));
    if (restored !== undefined) {
      attempt.remarks.push("reclaimed field ownership from before-first-apply: managedFields had been cleared");
      live = await recordOf(cluster, restored, desired);
    }
  }
  const adopted = await completeAdoption(attempt, step, result);
  if (adopted !== undefined) live = await recordOf(cluster, adopted, desired);
  if (step.kind === "apply" && step.live.isRestored === true && step.live.applied !== desired.digest)
    attempt.warnings.add(UNKNOWN_FIELDS);
  for (const fields of attempt.orphaned) {
    const cleaned = await patchLive(attempt, (object) => leakPatch(object, fields, attempt.tree));
    if (cleaned !== undefined) live = await recordOf(cluster, cleaned, desired);
  }
  const isUnchanged = step.kind === "apply" && !result.created && live.resourceVersion === step.live.resourceVersion;
  const outcome = result.created ? "created" : isUnchanged && attempt.remarks.length === 0 ? "unchanged" : "configured";
  return { outcome, live, remarks: attempt.remarks, warnings: [...attempt.warnings] };
}

/**
 * Reads the object and sends the patch that `compute` builds from it, guarded by resourceVersion, retrying on conflict.
 * Returns the patched object, or undefined if there is nothing to patch or the object is gone.
 */
async function patchLive(
  attempt: Attempt,
  compute: (live: KubeObject) => JsonPatch | undefined,
): Promise<KubeObject | undefined> {
  const { cluster, resource, desired, signal } = attempt;
  const target = targetOf(desired.ref);
  for (let tries = 1; ; tries += 1) {
    try {
      const live = await cluster.client.get(resource, target, { signal });
      requireSame(attempt, live);
      const patch = compute(live);
      if (patch === undefined) return undefined;
      const body = stringifyJson(patch);
      const options = { fieldManager: cluster.identity.manager, signal } as const;
      const { object } = await cluster.client.patch(resource, target, { type: "json", body }, options);
      attempt.onlyAt = undefined;
      return object;
    } catch (error) {
      if (isKeelsonError(error, "NotFound")) return undefined;
      if (!isKeelsonError(error, "Conflict") || tries >= MAX_ATTEMPTS || attempt.onlyAt !== undefined) throw error;
    }
  }
}

/** Throws if the live object has another uid, or has changed since the plan was created. */
function requireSame({ uid, onlyAt, desired }: Attempt, { metadata }: KubeObject): void {
  if (uid !== undefined && metadata.uid !== uid) throw replacedMeanwhile(desired);
  if (onlyAt === undefined || metadata.resourceVersion === onlyAt) return;
  throw new KeelsonError("Conflict", `${describeRef(desired.ref)}: it changed after the plan was created`);
}

function replacedMeanwhile({ ref }: DesiredObject, cause?: KeelsonError): KeelsonError {
  return new KeelsonError("Conflict", `${describeRef(ref)}: it was deleted and recreated in the meantime`, { cause });
}

/** Takes an object of a package from Flux or Argo CD. Returns whether it was patched. */
async function handOver(attempt: Attempt): Promise<boolean> {
  const { cluster, desired, tree } = attempt;
  if (desired.manifest.package === undefined) return false;
  const options = { manager: cluster.identity.manager, declared: tree };
  return migrateOwners(attempt, (live) => handOverOf(live, options));
}

function takeOver(attempt: Attempt): Promise<boolean> {
  return migrateOwners(attempt, (live) => takeoverOf(live, attempt.cluster.identity));
}

async function migrateOwners(
  attempt: Attempt,
  compute: (live: KubeObject) => ManagersMigration | undefined,
): Promise<boolean> {
  const patched = await patchLive(attempt, (live) => {
    const migration = compute(live);
    if (migration !== undefined) attempt.orphaned.push(migration.orphaned);
    return migration?.patch;
  });
  if (patched === undefined) return false;
  if (!attempt.remarks.includes(TOOK_OVER)) attempt.remarks.push(TOOK_OVER);
  await giveUp(attempt);
  return true;
}

async function migrateVersions(attempt: Attempt): Promise<undefined> {
  const patched = await patchLive(attempt, (live) => migrateApiVersion(live)?.patch);
  if (patched !== undefined) attempt.remarks.push("migrated managedFields from a version that is no longer served");
}

/** Migrates stored custom resources. A version that the manifest removes stays in the CRD until no object uses it. */
async function migrateStored(attempt: Attempt): Promise<undefined> {
  const { cluster, resource, desired, signal, tree } = attempt;
  const { ref } = desired;
  const live = await cluster.client.get(resource, targetOf(ref), { signal });
  requireSame(attempt, live);
  const migration = storageMigration(live, tree);
  if (migration === undefined) return;
  const { between, dropped, storage } = migration;
  await sendTree({ ...attempt, tree: between });
  attempt.onlyAt = undefined;
  const count = await migrateStorage(cluster, { ref, resource, migration }, signal);
  attempt.remarks.push(
    `rewrote ${count} ${migration.resource.kind} in ${storage}, so that ${dropped.join(", ")} can be dropped`,
  );
}

/**
 * Repairs a rejected apply. Patches the list item or struct around each invalid field, applies again, and removes the
 * patch's Update entry from managedFields. If the patch or the apply is rejected, the next patch replaces a larger part.
 * Only fields named in `first`, the original error, are repaired. If all attempts fail, throws the last apply's error,
 * because an error about one of our patches would mean nothing to the user.
 */
async function replaceParents(attempt: Attempt, first: KeelsonError): Promise<WriteResult> {
  const repair = new ParentRepair(attempt.tree, first.causes);
  for (let refusal = first; ; ) {
    const patched = await replaceOnce(attempt, repair);
    if (patched === undefined) throw refusal;
    attempt.remarks.push(`replaced fields that server-side apply cannot revert: ${repair.paths}`);
    try {
      return await applyAfter(attempt, patched);
    } catch (error) {
      if (!isKeelsonError(error, "Invalid")) throw error;
      refusal = error;
      repair.applyRefused(error.causes);
    }
  }
}

/** Sends repair patches until the server accepts one. Returns the patched object, or undefined if all are rejected. */
async function replaceOnce(attempt: Attempt, repair: ParentRepair): Promise<KubeObject | undefined> {
  for (;;) {
    try {
      return await patchLive(attempt, (live) => repair.next(live));
    } catch (error) {
      if (!isKeelsonError(error, ...REFUSALS)) throw error;
      if (error.code !== "Invalid") return undefined;
      repair.patchRefused(error.causes);
    }
  }
}

async function applyAfter(attempt: Attempt, patched: KubeObject): Promise<WriteResult> {
  const { manager } = attempt.cluster.identity;
  const result = await sendApply(attempt);
  if (entryOf(patched, manager, "Update") === undefined) return result;
  const cleaned = await patchLive(attempt, (live) => dropUpdateEntry(live, manager)?.patch);
  return cleaned === undefined ? result : { ...result, object: cleaned };
}
