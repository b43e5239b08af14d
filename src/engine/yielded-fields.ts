// In a package's objects, Keelson leaves ("yields") two fields to other field managers until the manifest changes:
// - A webhook's `failurePolicy`. Reverting it from `Fail` to `Ignore` would let requests bypass a failing webhook.
// - `spec.replicas`. Reverting it would undo the work of an autoscaler.
//
// In any Service, it keeps the key that Argo Rollouts adds to the selector. Without that key, preview Pods get live traffic.
//
// This module has no side effects.

import type { ManifestObject } from "../manifest/index.ts";
import type { FieldPath, KubeObject, ManagedFieldsEntry } from "../object/index.ts";
import { entryOf, equalJson, fieldOf, isJsonObject, type JsonObject, ownsField } from "../object/index.ts";

const REPLICAS: FieldPath = ["spec", "replicas"];
const SELECTOR: FieldPath = ["spec", "selector"];
const ROLLOUT_HASH = "rollouts-pod-template-hash";

/** Whether Keelson might leave a field of this object to another manager. Works with only the metadata of `live`. */
export function mayYield(live: KubeObject, kind: string): boolean {
  if (kind === "Service") return live.spec === undefined || rolloutHashOf(live) !== undefined;
  return kind.endsWith("WebhookConfiguration") || live.metadata.managedFields?.some(isOfAutoscaler) === true;
}

/** Whether Keelson may leave fields of this object to other managers. If so, an apply must read the live object first. */
export function yieldsFields(
  { manifest }: { readonly manifest: ManifestObject },
  live: { readonly mayYield?: boolean },
): boolean {
  return (manifest.package !== undefined || manifest.kind === "Service") && live.mayYield === true;
}

function rolloutHashOf({ spec }: KubeObject): unknown {
  return fieldOf(fieldOf(spec, "selector"), ROLLOUT_HASH);
}

/**
 * Keeps the key that Argo Rollouts has added to a Service's selector. A selector is atomic: it has one owner, and an apply
 * replaces all of it. So it is omitted if another manager owns it and only that key differs, and otherwise gets the key.
 */
export function withRolloutHash(tree: KubeObject, live: KubeObject, manager: string): KubeObject {
  const [{ spec }, hash] = [tree, rolloutHashOf(live)];
  if (tree.kind !== "Service" || hash === undefined || !isJsonObject(spec) || !isJsonObject(spec.selector)) return tree;
  if (rolloutHashOf(tree) !== undefined) return tree;
  const selector = { ...spec.selector, [ROLLOUT_HASH]: hash };
  const isOurs = ownsField(entryOf(live, manager, "Apply"), SELECTOR);
  const isLeft = !isOurs && equalJson(selector, fieldOf(live.spec, "selector"));
  return { ...tree, spec: isLeft ? without(spec, "selector") : { ...spec, selector } };
}

/** Whether a selector that was left to Argo Rollouts has got another edit. The fields that we own do not show that. */
export function reclaimsSelector(
  live: KubeObject,
  expected: () => KubeObject,
  ours: ManagedFieldsEntry | undefined,
): boolean {
  return rolloutHashOf(live) !== undefined && !ownsField(ours, SELECTOR) && rolloutHashOf(expected()) !== undefined;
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
