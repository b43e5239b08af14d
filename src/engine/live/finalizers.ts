// Tells which finalizers let a controller destroy something outside the cluster. Pure.
import {
  controllerFinalizers,
  type GroupKind,
  groupKindKey,
  isDefinedByCrd,
  type KubeObject,
} from "../../kubernetes/object/index.ts";

/**
 * Whether an object may stand for something else, such as a database or a load balancer. A plain Service or Ingress does not
 * count, because kube-addon-manager prunes those.
 */
export function mayStandForMore(kind: GroupKind, isOfPackage: boolean): boolean {
  return isDefinedByCrd(kind) || (isOfPackage && ["Service", "Ingress.networking.k8s.io"].includes(groupKindKey(kind)));
}

/** The finalizers of controllers on an object that {@link mayStandForMore}. Undefined if there are none. */
export function destroyingFinalizers(
  metadata: KubeObject["metadata"],
  kind: GroupKind,
  isOfPackage: boolean,
): readonly string[] | undefined {
  if (metadata.finalizers === undefined || !mayStandForMore(kind, isOfPackage)) return undefined;
  const finalizers = controllerFinalizers(metadata);
  return finalizers.length === 0 ? undefined : finalizers;
}
