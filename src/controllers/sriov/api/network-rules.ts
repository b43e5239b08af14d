import type { KubeObject } from "../../../object/index.ts";
import { numberOf, textOf } from "./fields.ts";
import { SRIOV_NETWORKS } from "./resources.ts";

/**
 * Validates a network by the rules of upstream versions after 1.6. Returns an error message, or undefined if it is valid.
 * Pure.
 */
export function errorOfPost16Network(
  { kind, metadata, spec }: Pick<KubeObject, "kind" | "metadata"> & { readonly spec?: unknown },
  operatorNamespace: string,
): string | undefined {
  if (metadata.namespace !== operatorNamespace && textOf(spec, "networkNamespace") !== "")
    return `spec.networkNamespace cannot be set outside namespace ${operatorNamespace}: remove it`;
  const vlan = numberOf(spec, "vlan");
  return kind === SRIOV_NETWORKS.kind && vlan > 4094 ? `spec.vlan ${vlan} is more than 4094` : undefined;
}
