// In a package's objects, Keelson leaves ("yields") two fields to other field managers until the manifest changes:
// - A webhook's `failurePolicy`. Reverting it from `Fail` to `Ignore` would let requests bypass a failing webhook.
// - `spec.replicas`. Reverting it would undo the work of an autoscaler.
//
// This module has no side effects.

import type { ManifestObject } from "../manifest/index.ts";
import type { FieldPath, KubeObject, ManagedFieldsEntry } from "../object/index.ts";
import { entryOf, fieldOf, isJsonObject, type JsonObject, ownsField } from "../object/index.ts";

const REPLICAS: FieldPath = ["spec", "replicas"];

/** Whether {@link withoutYieldedFields} might remove a field for this object. Needs only the metadata of `live`. */
export function mayYield(live: KubeObject, kind: string): boolean {
  return kind.endsWith("WebhookConfiguration") || live.metadata.managedFields?.some(isOfAutoscaler) === true;
}

/** Whether Keelson may leave fields of this object to other managers. If so, an apply must read the live object first. */
export function yieldsFields(
  { manifest }: { readonly manifest: ManifestObject },
  live: { readonly mayYield?: boolean },
): boolean {
  return manifest.package !== undefined && live.mayYield === true;
}

/**
 * Whether this managedFields entry shows that a HorizontalPodAutoscaler set the replicas. The `scale` subresource alone
 * does not show that, because `kubectl scale` uses it too.
 */
function isOfAutoscaler(entry: ManagedFieldsEntry): boolean {
  return entry.subresource === "scale" && entry.manager === "kube-controller-manager" && ownsField(entry, REPLICAS);
}

/**
 * Removes from `tree` the fields that are left to other managers: `spec.replicas` if a HorizontalPodAutoscaler has set it,
 * and each `failurePolicy` that another manager has changed from `Ignore` to `Fail`. Returns `tree` itself if there are no
 * such fields.
 */
export function withoutYieldedFields(tree: KubeObject, live: KubeObject, manager: string): KubeObject {
  const ours = entryOf(live, manager, "Apply");
  const { spec, webhooks } = tree;
  if (isJsonObject(spec) && spec.replicas !== undefined) {
    const isScaled = live.metadata.managedFields?.some(isOfAutoscaler) === true && !ownsField(ours, REPLICAS);
    return isScaled ? { ...tree, spec: without(spec, "replicas") } : tree;
  }
  if (!tree.apiVersion.startsWith("admissionregistration.k8s.io/") || !Array.isArray(webhooks)) return tree;
  const current: readonly unknown[] = Array.isArray(live.webhooks) ? live.webhooks : [];
  const isClosed = (webhook: unknown): webhook is JsonObject => {
    const name = fieldOf(webhook, "name");
    const counterpart = current.find((each) => fieldOf(each, "name") === name);
    if (fieldOf(webhook, "failurePolicy") !== "Ignore" || fieldOf(counterpart, "failurePolicy") !== "Fail")
      return false;
    return !ownsField(ours, ["webhooks", { key: { name } }, "failurePolicy"]);
  };
  if (!webhooks.some(isClosed)) return tree;
  return { ...tree, webhooks: webhooks.map((each) => (isClosed(each) ? without(each, "failurePolicy") : each)) };
}

function without(object: JsonObject, name: string): JsonObject {
  return Object.fromEntries(Object.entries(object).filter(([each]) => each !== name));
}
