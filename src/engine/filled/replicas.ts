// Decides the count of a workload that another client has scaled. Pure.
import type { ApiResource } from "../../kubernetes/client/index.ts";
import { isKubectl, type ManifestObject, treeOf } from "../../kubernetes/manifest/index.ts";
import {
  APPLIED_ANNOTATION,
  type FieldOwner,
  fieldOf,
  type KubeObject,
  ownerOf,
} from "../../kubernetes/object/index.ts";
import { isAppliedBy, type ObjectIdentity } from "../set.ts";
import { noteOf } from "./applied-note.ts";
import { type Filled, isOwnEntry, isUpgrade, markOfField, ownersOf, type Pair } from "./find.ts";

/** Kinds that users or autoscalers may scale, besides custom resources. */
export const SCALED: ReadonlySet<string> = new Set([
  "Deployment",
  "ReplicaSet",
  "ReplicationController",
  "StatefulSet",
]);

const REPLICAS = "spec.replicas";
const CONTROLLER_MANAGER = "kube-controller-manager";

/** A live count that is not simply the result of applying the manifest's. */
export interface Scale {
  /** The field that has the count, such as `spec.replicas`. */
  readonly path: string;
  readonly count: number;
  readonly declared: number;
  /** The other managers that own it. The API server records none for a scale to zero, nor for any later one. */
  readonly owners: readonly FieldOwner[];
  /** Keelson has kept it in its last apply, or finds it in an object that it has yet to adopt. */
  readonly isAccepted: boolean;
  readonly isUpgrade: boolean;
  readonly isOfPackage: boolean;
  /** It is a custom resource with a scale subresource. */
  readonly isCustom: boolean;
}

/** An object that scales a workload. */
export interface Autoscaler {
  readonly kind: string;
  /** Changes with anything that can end its claim to a count. */
  readonly id: string;
  /** The field managers that write its status. Their names differ between distributions. */
  readonly managers: readonly string[];
  readonly mayReachZero: boolean;
  /** The count in its status. */
  readonly desired?: number | undefined;
}

/** The last count that a workload's autoscaler has set. */
export interface LastCount {
  readonly uid: string;
  readonly count: number;
  /** The manifest's count at that time. */
  readonly declared: number;
  /** See {@link isByController}. */
  readonly isOfController?: boolean;
}

/** What is known about the autoscalers of one workload. */
export interface Scaling {
  readonly autoscalers: readonly Autoscaler[];
  /** The kinds that Keelson may not list, each with its resource as RBAC names it. */
  readonly denied: readonly { readonly kind: string; readonly resource: string }[];
  /** Why the autoscalers could not be read for another reason. */
  readonly failure?: string | undefined;
  /** What this process has seen. */
  readonly seen?: LastCount | undefined;
  /** What an earlier process has stored. */
  readonly saved?: LastCount | undefined;
}

/** A manifest, with the resource that says which of its fields is scaled. */
type Scalable = Pick<Pair["desired"], "manifest"> & { readonly resource?: ApiResource | undefined };

const counts = new WeakMap<ManifestObject, { readonly path: string; readonly count: number | undefined }>();

/** The field that has the count, such as `spec.replicas`. */
export function countPathOf({ resource }: Scalable): string {
  return resource?.specReplicasPath?.slice(1) ?? REPLICAS;
}

/** Whether a manifest is of a custom resource that can be scaled. */
export function hasScaleSubresource({ resource }: Scalable): boolean {
  return resource?.specReplicasPath !== undefined;
}

function unitOf(path: string): readonly string[] {
  return path.split(".").map((name) => `f:${name}`);
}

/** The count in a manifest, unless it is ignored. */
export function declaredCount(desired: Scalable): number | undefined {
  const { manifest } = desired;
  const path = countPathOf(desired);
  if (counts.get(manifest)?.path !== path) counts.set(manifest, { path, count: countIn(treeOf(manifest), path) });
  return counts.get(manifest)?.count;
}

/** The number in the field `path`. */
export function countIn(object: KubeObject, path: string): number | undefined {
  const count = path.split(".").reduce<unknown>(fieldOf, object);
  return typeof count === "number" ? count : undefined;
}

/** The count of a manifest, for the note of its apply. Another field than `spec.replicas` is named: `spec.shards:2`. */
export function notedCount(tree: KubeObject, desired: Scalable): string | undefined {
  const path = countPathOf(desired);
  const count = countIn(tree, path);
  if (count === undefined) return SCALED.has(tree.kind) ? "none" : undefined;
  return path === REPLICAS ? String(count) : `${path}:${count}`;
}

/** The manifest's count in the last apply. Undefined if that apply has noted none for this field. */
function appliedCount(live: KubeObject, path: string): string | undefined {
  const [count, field = REPLICAS] = noteOf(live).replicas?.split(":").reverse() ?? [];
  return field === path ? count : undefined;
}

/** Whether {@link scaleOf} can find anything, whatever the manifest's count. This runs for every watch event. */
export function mayBeScaled(live: KubeObject, identity: ObjectIdentity, desired: Scalable | undefined): boolean {
  // Without a manifest, the scaled field is not known.
  if (desired === undefined && live.metadata.managedFields?.some(({ subresource }) => subresource === "scale"))
    return true;
  const path = desired === undefined ? REPLICAS : countPathOf(desired);
  if (countIn(live, path) === undefined) return false;
  const isNew = live.metadata.annotations?.[APPLIED_ANNOTATION] === undefined;
  return !isOurs(live, identity, path) || isKept(live, path) || isNew;
}

function isOurs(live: KubeObject, identity: ObjectIdentity, path: string): boolean {
  return ownersOf(live, unitOf(path)).some((entry) => isOwnEntry(entry, identity));
}

function isKept(live: KubeObject, path: string): boolean {
  const { kept } = noteOf(live);
  return kept.length > 0 && kept.includes(markOfField(unitOf(path), path.split(".")));
}

/** Undefined if the manifest's count applies in any case: nobody has scaled the workload, or that count has changed. */
export function scaleOf(pair: Pair): Scale | undefined {
  const { live, desired, identity } = pair;
  const path = countPathOf(desired);
  const count = countIn(live, path);
  const declared = mayBeScaled(live, identity, desired) ? declaredCount(desired) : undefined;
  if (count === undefined || declared === undefined) return undefined;
  if ((appliedCount(live, path) ?? String(declared)) !== String(declared)) return undefined;
  const isNew = live.metadata.annotations?.[APPLIED_ANNOTATION] === undefined || !isAppliedBy(live, identity);
  if (count === declared && (isNew || isUpgrade(pair))) return undefined;
  return {
    path,
    count,
    declared,
    owners: ownersOf(live, unitOf(path)).flatMap((entry) => (isOwnEntry(entry, identity) ? [] : ownerOf(entry))),
    isAccepted: isNew || isOurs(live, identity, path),
    isUpgrade: isUpgrade(pair),
    isOfPackage: desired.manifest.package !== undefined,
    isCustom: hasScaleSubresource(desired),
  };
}

/** A count as a filled value. It is always sent, because the API server records who scales a field only if it has an owner. */
export function filledCount({ path, declared }: Scale, value: number): Filled {
  const pointer = path.split(".");
  return { inTree: pointer, inLive: pointer, unit: unitOf(path), declared, value, isLeft: false };
}

/** Whether the field has no owner, so that the next `kubectl scale` would look like an autoscaler's work. */
export function isUntracked({ owners, isAccepted }: Scale): boolean {
  return owners.length === 0 && !isAccepted;
}

/** Whether an autoscaler is recorded as the writer of the count. The `scale` subresource is no sign: kubectl uses it too. */
export function isByAutoscaler({ owners }: Scale, autoscalers: readonly Autoscaler[]): boolean {
  const isKnown = (name: string): boolean =>
    name === CONTROLLER_MANAGER || /^keda\b/.test(name) || autoscalers.some(({ managers }) => managers.includes(name));
  return owners.some(({ manager }) => !isKubectl(manager) && isKnown(manager));
}

/**
 * Whether a controller has scaled a custom resource, and no object tells for how long it will. cluster-autoscaler does that to a
 * MachineDeployment. The claim of a HorizontalPodAutoscaler or ScaledObject ends with that object.
 */
export function isByController(scale: Scale): boolean {
  const isScaled = scale.owners.some(({ manager, subresource }) => subresource === "scale" && !isKubectl(manager));
  return scale.isCustom && isScaled && !isByAutoscaler(scale, []);
}

/** The count that an autoscaler has a claim to. Undefined if the manifest's applies. */
export function autoscaledCount(scale: Scale, scaling: Scaling): number | undefined {
  const { count, declared, isAccepted } = scale;
  const { autoscalers, denied, failure, seen, saved } = scaling;
  // An earlier release has noted no count on the object.
  if (((seen ?? saved)?.declared ?? declared) !== declared && scale.isUpgrade) return undefined;
  if (autoscalers.length === 0 && isByController(scale)) return count;
  const last = seen ?? saved;
  if (autoscalers.length === 0 && last?.isOfController === true) return isUntracked(scale) ? count : last.count;
  if (autoscalers.length === 0 && failure === undefined)
    return denied.length > 0 && isKeptWithoutPermission(scale) ? count : undefined;
  const mayReachZero = failure !== undefined || autoscalers.some((each) => each.mayReachZero);
  const isTheirs = isAccepted || isUntracked(scale) || isByAutoscaler(scale, autoscalers);
  // After a person's edit, the status soon repeats that count.
  const reported = autoscalers.flatMap(({ desired }) => desired || []);
  const candidates = [isTheirs ? count : undefined, seen?.count, reported.find((each) => each !== count), saved?.count];
  return [...candidates, ...reported].find((each) => each !== undefined && (each > 0 || mayReachZero));
}

/** Without the autoscalers, only managedFields tell. They cannot show that one is gone, so an upgrade ends the claim. */
function isKeptWithoutPermission({ isOfPackage, isUpgrade, owners }: Scale): boolean {
  const isScaled = owners.some(({ manager, subresource }) => manager === CONTROLLER_MANAGER && subresource === "scale");
  return isOfPackage && !isUpgrade && isScaled;
}
