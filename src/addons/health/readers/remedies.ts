// Recognizes the objects that may make a custom resource ready. Pure.
import type { DesiredObject } from "../../../engine/index.ts";
import { type ManifestObject, treeOf } from "../../../kubernetes/manifest/index.ts";
import { fieldOf, groupVersionKindOf, leavesOf } from "../../../kubernetes/object/index.ts";
import { operatorRulesOf } from "../../../kubernetes/readiness/index.ts";

/** The kinds of other API groups to which operators' resources refer by name. */
const NAMED = ["Secret", "ServiceAccount", "StorageClass", "Certificate", "ExternalSecret", "SealedSecret"];

/** Whether `other` is the role of the resource's controller, or an object that the resource needs and the cluster lacks. */
export function isRemedyFor(resource: DesiredObject, other: ManifestObject, exists: boolean): boolean {
  if (other.kind === "ClusterRole" || other.kind === "Role")
    return [treeOf(other).rules].flat().some((rule) => writesStatus(rule, resource));
  if (exists) return false;
  if (operatorRulesOf(resource.ref).some(({ needs }) => needs?.includes(other.kind))) return true;
  if (groupVersionKindOf(other).group !== resource.ref.group && !NAMED.includes(other.kind)) return false;
  // A Certificate's Secret has a name of its own.
  const isSibling = other.kind === resource.ref.kind;
  const names = isSibling ? [] : [other.name, fieldOf(treeOf(other).spec, "secretName")];
  return leavesOf(treeOf(resource.manifest).spec).some(
    ({ keys, value }) => /(?:name|class)$/i.test(keys.at(-1) ?? "") && names.includes(value),
  );
}

/** A rule for every API group belongs to a general tool, such as a backup, and not to the resource's controller. */
function writesStatus(rule: unknown, { ref, resource }: DesiredObject): boolean {
  const has = (field: string, ...values: readonly string[]): boolean =>
    values.some((value) => [fieldOf(rule, field)].flat().includes(value));
  return (
    has("apiGroups", ref.group) &&
    has("resources", "*", "*/status", `${resource?.resource}/status`) &&
    has("verbs", "*", "update", "patch")
  );
}
