import { groupKindKey } from "./ref.ts";
import type { GroupKind } from "./types.ts";

/** kube-addon-manager's label that selects an object's mode, such as `Reconcile` or `EnsureExists`. */
export const MODE_LABEL = "addonmanager.kubernetes.io/mode";
/** kube-addon-manager's older, deprecated label. Only the value `true` has an effect. */
export const CLUSTER_SERVICE_LABEL = "kubernetes.io/cluster-service";
/**
 * Annotation: `v1:<digest>@<hash>`. The digest identifies the desired object that was applied. The hash covers the object's
 * namespace and name, to detect copies.
 */
export const APPLIED_ANNOTATION = "keelson.dev/applied";
/** Annotation: `true` on an object that existed before an add-on declared it. */
export const ADOPTED_ANNOTATION = "keelson.dev/adopted";
/** Annotation: `disabled` keeps an object from being pruned. */
export const PRUNE_ANNOTATION = "keelson.dev/prune";
/** Annotation in a manifest: `allowed` lets Keelson delete and recreate the object if an immutable field changes. */
export const RECREATE_ANNOTATION = "keelson.dev/recreate";
/** Annotation in a manifest: comma-separated paths of fields that are left to other managers. */
export const IGNORE_FIELDS_ANNOTATION = "keelson.dev/ignore-fields";
/** kubectl's client-side apply annotation. */
export const LAST_APPLIED_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration";
/** Label that marks Keelson's own objects, with the value `keelson`. */
export const PART_OF_LABEL = "app.kubernetes.io/part-of";
/** Prefix of all annotations and labels of Keelson. */
export const KEELSON_PREFIX = "keelson.dev/";
/** Label on every object of a package: the package's name. */
export const PACKAGE_LABEL = "keelson.dev/package";
/** Namespaces that every cluster has. */
export const SYSTEM_NAMESPACES: ReadonlySet<string> = new Set([
  "kube-system",
  "kube-public",
  "kube-node-lease",
  "default",
]);
/** Annotation: the add-ons that have to be in sync and ready before this object or package is installed or upgraded. */
export const AFTER_ANNOTATION = "keelson.dev/after";
/** Annotation: how long an upgrade of this add-on may stay unhealthy before it is rolled back. */
export const ROLLBACK_AFTER_ANNOTATION = "keelson.dev/rollback-after";
/** Annotation: `allowed` lets Keelson apply a SOPS-encrypted object unchanged, for another controller to decrypt. */
export const CIPHERTEXT_ANNOTATION = "keelson.dev/ciphertext";

const DATA_KINDS: ReadonlySet<string> = new Set([
  "CustomResourceDefinition.apiextensions.k8s.io",
  "Namespace",
  "PersistentVolume",
  "PersistentVolumeClaim",
]);

/** Whether deleting an object of this kind can destroy users' data: a CRD, a Namespace or a volume. */
export function holdsData(kind: GroupKind): boolean {
  return DATA_KINDS.has(groupKindKey(kind));
}

/**
 * Annotation on an object that a Helm hook created: identifies the attempt to run the hook that created it. The chart may
 * also contain the same object as a regular resource.
 */
export const HOOK_ATTEMPT_ANNOTATION = "keelson.dev/hook-attempt";
/** Label on Keelson's state objects and on SR-IOV operands: the name of the add-on set that wrote them. */
export const SET_LABEL = "keelson.dev/set";
/** The field manager of the objects that hooks create. */
export const HOOK_MANAGER = "keelson-hook";
