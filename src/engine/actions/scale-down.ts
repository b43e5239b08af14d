// Under `whenScaled: Delete`, the StatefulSet controller deletes the claims of the Pods that a write takes away. The
// operator of a custom resource may do the same.
import { isKeelsonError } from "../../base/errors/index.ts";
import { fieldOf, type KubeObject, managersOf, parseRefKey } from "../../kubernetes/object/index.ts";
import { type Cluster, targetOf } from "../cluster.ts";
import type { DesiredObject } from "../desired.ts";
import { treeOnto } from "../desired-tree.ts";
import { noteOf } from "../filled/applied-note.ts";
import { withValue } from "../filled/keep.ts";
import { countToKeep } from "../filled/read-autoscalers.ts";
import { countIn, countPathOf, declaredCount, hasScaleSubresource } from "../filled/replicas.ts";
import { ordinalOf } from "../prune/claim-templates.ts";
import { ownedClaims } from "../prune/owned-claims.ts";
import { type Claims, OwnerGraph } from "../prune/owner-graph.ts";
import { identityFor } from "../set.ts";
import { hasClaimTemplates } from "../small-claims.ts";
import type { ApplyStep, CreateStep } from "../step.ts";

/** The existing claims that a write would delete. With a `doubt`, they are not known. */
export interface ScaleDown extends Claims {
  /** An operator decides which of the `claims` go. */
  readonly isUpToOperator?: true;
  /** Such as `scaling it from 3 to 2 replicas`. */
  readonly change: string;
  /** An edit of the manifest asks for all of it. A rollback and the repair of drift do not. */
  readonly isEdit: boolean;
}

/** The Pods of a StatefulSet have the ordinals from `start` on. */
interface Pods {
  readonly start: number;
  readonly count: number;
}

const EDITS: readonly string[] = ["changed", "adopted", "missing"];
const POLICY = ["spec", "persistentVolumeClaimRetentionPolicy", "whenScaled"];

/** Undefined if the step deletes no claim. Makes no request unless it writes a StatefulSet with claim templates, or reverts a custom resource with a count. */
export async function scaleDownOf(
  cluster: Pick<Cluster, "client" | "identity" | "isInSet">,
  step: ApplyStep | CreateStep,
  signal: AbortSignal,
): Promise<ScaleDown | undefined> {
  const { client } = cluster;
  const { desired } = step;
  const isCustom = revertsCustomCount(step);
  if (desired.resource === undefined || !(isCustom || hasClaimTemplates(desired))) return undefined;
  const live = await client.get(desired.resource, targetOf(desired.ref), { signal }).catch((error: unknown) => {
    if (!isKeelsonError(error, "NotFound", "NamespaceNotFound")) throw error;
    return undefined;
  });
  if (live === undefined) return undefined;
  const identity = identityFor(cluster.identity, desired.manifest.package !== undefined);
  if (!isCustom && !deletesClaims(treeOnto(live, desired, { identity, isAdopted: false }), live, identity.manager))
    return undefined;
  const scaling = step.kind === "apply" ? step.scaling : undefined;
  const count = await countToKeep(client, { live, desired, identity, scaling }, signal);
  if (isCustom) return customScaleDown(cluster, { live, desired, count }, signal);
  const before = podsOf(live, live);
  const after = podsOf(treeOnto(live, desired, { identity, isAdopted: false, count }), live);
  if (before.count === 0 || (has(after, before.start) && has(after, before.start + before.count - 1))) return undefined;
  const { claims: all, doubt } = await new OwnerGraph(client, signal).claimsIn(desired.ref.namespace);
  const claims = all.filter(({ key }) => {
    const ordinal = ordinalOf(parseRefKey(key).name, live);
    return ordinal !== undefined && has(before, ordinal) && !has(after, ordinal);
  });
  if (claims.length === 0 && doubt === undefined) return undefined;
  return { claims, doubt, change: describeChange(before, after), isEdit: isEdit(step, live) };
}

/** Whether a step may write the count of a custom resource, and is no edit of that count. */
function revertsCustomCount(step: ApplyStep | CreateStep): boolean {
  const { desired, reason } = step;
  if (step.kind !== "apply" || !hasScaleSubresource(desired) || declaredCount(desired) === undefined) return false;
  return desired.isRestored === true || step.live.scale !== undefined || !EDITS.includes(reason.kind);
}

async function customScaleDown(
  cluster: Pick<Cluster, "client" | "isInSet">,
  {
    live,
    desired,
    count = declaredCount(desired) ?? 0,
  }: { readonly live: KubeObject; readonly desired: DesiredObject; readonly count: number | undefined },
  signal: AbortSignal,
): Promise<ScaleDown | undefined> {
  const before = countIn(live, countPathOf(desired)) ?? 0;
  const [owned] = count < before ? (await ownedClaims(cluster, [desired.ref], signal)).values() : [];
  if (owned === undefined) return undefined;
  const claims = [...owned.claims, ...(owned.labelled ?? [])].map((key) => ({ key }));
  const change = describeChange({ start: 0, count: before }, { start: 0, count });
  return { claims, doubt: owned.doubt, change, isEdit: false, isUpToOperator: true };
}

/** The object to write, with the Pods that `live` has. */
export function withLiveScale(tree: KubeObject, live: KubeObject, desired: DesiredObject): KubeObject {
  const path = countPathOf(desired);
  if (hasScaleSubresource(desired)) return withValue(tree, path.split("."), countIn(live, path));
  const { start, count } = podsOf(live, live);
  const ordinals = podsOf(tree, live).start === start ? {} : { ordinals: { start } };
  return { ...tree, spec: { ...Object(tree.spec), replicas: count, ...ordinals } };
}

/** Whether a formatted path is one that {@link withLiveScale} keeps in a StatefulSet. */
export function isOfScale({ path }: { readonly path: string }): boolean {
  return /^spec\.(replicas|ordinals|ordinals\.start)$/.test(path);
}

/** The policy after the write counts. If the manifest has none, the live one stays, unless only Keelson has set it. */
function deletesClaims(tree: KubeObject, live: KubeObject, manager: string): boolean {
  const policyOf = (object: KubeObject): unknown => POLICY.reduce<unknown>(fieldOf, object);
  const isDropped = managersOf(live, POLICY).join() === manager;
  return (policyOf(tree) ?? (isDropped ? undefined : policyOf(live))) === "Delete";
}

/** A manifest without a count leaves the live one. */
function podsOf({ spec }: KubeObject, live: KubeObject): Pods {
  return {
    start: Number(fieldOf(fieldOf(spec, "ordinals"), "start") ?? 0),
    count: Number(fieldOf(spec, "replicas") ?? fieldOf(live.spec, "replicas") ?? 1),
  };
}

function has({ start, count }: Pods, ordinal: number): boolean {
  return start <= ordinal && ordinal < start + count;
}

/** Replicas beyond those of the last applied manifest are drift, even if the write that reverts it carries an edit. */
function isEdit({ desired, reason }: ApplyStep | CreateStep, live: KubeObject): boolean {
  const isScaledUp = podsOf(live, live).count > Number(noteOf(live).replicas);
  return EDITS.includes(reason.kind) && desired.isRestored !== true && !isScaledUp;
}

function describeChange(before: Pods, after: Pods): string {
  return before.start === after.start
    ? `scaling it from ${before.count} to ${after.count} replicas`
    : `moving its first ordinal from ${before.start} to ${after.start}`;
}
