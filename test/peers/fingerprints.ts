import type { ApiObject, ControlPlane } from "../control-plane/index.ts";

/** What a hand-over must not change, by `KIND NAMESPACE/NAME`. */
export type Fingerprints = Readonly<Record<string, unknown>>;

const KINDS = "namespaces,deployments,configmaps,secrets,persistentvolumeclaims,serviceaccounts,roles,jobs";

/**
 * The uid, Pod template and data of the objects in these Namespaces, and of the Namespaces themselves. A hook that runs
 * shows as a new object or uid. Leaves out Helm's releases, and what kube-controller-manager adds to each Namespace.
 */
export async function fingerprints(plane: ControlPlane, namespaces: readonly string[]): Promise<Fingerprints> {
  const { items } = await plane.kubectlJson<{ items: ApiObject[] }>("get", KINDS, "--all-namespaces");
  const entries = items.flatMap(({ kind, metadata, spec, data, type }) => {
    const { name, namespace, uid, deletionTimestamp } = metadata;
    const isAutomatic = name === "kube-root-ca.crt" || (kind === "ServiceAccount" && name === "default");
    if (!namespaces.includes(namespace ?? name) || isAutomatic || type === "helm.sh/release.v1") return [];
    const template = (spec as { template?: unknown } | undefined)?.template;
    return [[`${kind} ${namespace ?? ""}/${name}`, { uid, deletionTimestamp, template, data }]];
  });
  return Object.fromEntries(entries);
}
