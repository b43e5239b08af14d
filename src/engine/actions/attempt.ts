// The requests of one apply of an object, with the preconditions that they share.
import { isKeelsonError, KeelsonError } from "../../base/errors/index.ts";
import type { ApiResource, WriteResult } from "../../kubernetes/client/index.ts";
import {
  describeRef,
  equalJson,
  type FieldSet,
  giveUpPatch,
  type JsonPatch,
  type KubeObject,
  stringifyJson,
} from "../../kubernetes/object/index.ts";
import { type Cluster, targetOf } from "../cluster.ts";
import type { DesiredObject } from "../desired.ts";
import { bodyOf, desiredTree, ignoresFields, initialTree, treeInsteadOf, treeOnto } from "../desired-tree.ts";
import { countToKeep } from "../filled/read-autoscalers.ts";
import { countIn, countPathOf, hasScaleSubresource, SCALED } from "../filled/replicas.ts";
import type { ApplyStep, CreateStep } from "../step.ts";
import { rejectIfHeadless } from "./headless.ts";
import { judgingImmutability } from "./immutability.ts";
import { sendDroppingNulls } from "./rejected-nulls.ts";
import { withLiveScale } from "./scale-down.ts";

/** Maximum number of read-and-patch attempts on an object that keeps changing. */
const MAX_ATTEMPTS = 4;

/** The state of one apply of an object, shared by all its retries and repairs. */
export interface Attempt {
  readonly cluster: Cluster;
  readonly step: ApplyStep | CreateStep;
  readonly desired: DesiredObject;
  readonly resource: ApiResource;
  readonly signal: AbortSignal;
  /** The object to apply; see {@link sendApply}. */
  tree: KubeObject;
  /** Builds the object that would replace the live one, if that has been read. */
  replacement?: () => KubeObject;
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

/** Applies the manifest. If some fields are left to other managers, reads the live object first to build the request. */
export async function sendApply(attempt: Attempt): Promise<WriteResult> {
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
  if (live === undefined) attempt.tree = initialTree(desired, identity) ?? plain;
  else await buildOnto(attempt, live);
  // A replicator fills a Secret only once, so an apply must not overtake it.
  if (equalJson(attempt.tree, plain)) return sendTree(attempt, plain.kind === "Secret" ? live?.metadata : undefined);
  const result = await sendTree(attempt, live?.metadata);
  return { ...result, object: (await giveUp(attempt, attempt.tree)) ?? result.object };
}

async function buildOnto(attempt: Attempt, live: KubeObject): Promise<void> {
  const { cluster, step, desired, isAdopted, signal } = attempt;
  const { client, identity } = cluster;
  requireSame(attempt, live);
  const scaling = step.kind === "apply" ? step.scaling : undefined;
  const onto = { identity, isAdopted, count: await countToKeep(client, { live, desired, identity, scaling }, signal) };
  const scaled = (tree: KubeObject): KubeObject =>
    step.keepsScale === true ? withLiveScale(tree, live, desired) : tree;
  attempt.tree = scaled(treeOnto(live, desired, onto));
  attempt.replacement = () => scaled(treeInsteadOf(live, desired, onto));
}

export async function sendTree(attempt: Attempt, onto?: KubeObject["metadata"]): Promise<WriteResult> {
  const { cluster, resource, desired, signal } = attempt;
  const { uid = attempt.uid, resourceVersion = attempt.onlyAt } = onto ?? {};
  const options = { fieldManager: cluster.identity.manager, force: true, signal } as const;
  const write = sendDroppingNulls(attempt.tree, (tree) =>
    cluster.client.apply(resource, targetOf(desired.ref), bodyOf(tree, uid, resourceVersion), options),
  );
  const result = await judgingImmutability(write, { client: cluster.client, desired }, signal);
  attempt.onlyAt = undefined;
  for (const warning of result.warnings) attempt.warnings.add(warning);
  rejectIfHeadless(result.object, desired);
  return result;
}

/**
 * Removes some fields from our managedFields entry, so that an apply that omits them does not delete them. The fields are
 * those in `keelson.dev/ignore-fields`, and the count if the manifest omits it. Returns the object if it was patched.
 * If an apply has just set the ignored fields, pass that apply's object as `applied`.
 */
export async function giveUp(attempt: Attempt, applied?: KubeObject): Promise<KubeObject | undefined> {
  const {
    cluster: { identity },
    desired,
    tree,
    isAdopted,
  } = attempt;
  const countPath = countPathOf(desired);
  const omitsReplicas =
    (SCALED.has(tree.kind) || hasScaleSubresource(desired)) && countIn(tree, countPath) === undefined;
  if (!omitsReplicas && !ignoresFields(desired)) return undefined;
  const trees = {
    desired: desiredTree(desired, identity, isAdopted),
    initial: applied ?? initialTree(desired, identity),
    countPath,
  };
  return patchLive(attempt, (live) => giveUpPatch(live, identity.manager, trees));
}

/**
 * Reads the object and sends the patch that `compute` builds from it, guarded by resourceVersion, retrying on conflict.
 * Returns the patched object, or undefined if there is nothing to patch or the object is gone.
 */
export async function patchLive(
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
export function requireSame({ uid, onlyAt, desired }: Attempt, { metadata }: KubeObject): void {
  if (uid !== undefined && metadata.uid !== uid) throw replacedMeanwhile(desired);
  if (onlyAt === undefined || metadata.resourceVersion === onlyAt) return;
  throw new KeelsonError("Conflict", `${describeRef(desired.ref)}: it changed after the plan was created`);
}

export function replacedMeanwhile({ ref }: DesiredObject, cause?: KeelsonError): KeelsonError {
  return new KeelsonError("Conflict", `${describeRef(ref)}: it was deleted and recreated in the meantime`, { cause });
}
