import type { ControlPlane } from "../../control-plane/index.ts";
import { clusterObject, file } from "./manifests.ts";

/** Permissions that every test user gets, because Keelson always watches CRDs and APIServices. */
const ALWAYS = {
  apiGroups: ["apiextensions.k8s.io", "apiregistration.k8s.io"],
  resources: ["*"],
  verbs: ["get", "list", "watch"],
};

/** Creates a ServiceAccount with only `rules` and {@link ALWAYS} as permissions, and returns the path of its kubeconfig. */
export async function restrictedUser(plane: ControlPlane, name: string, rules: readonly object[]): Promise<string> {
  await plane.kubectl("-n", "default", "create", "serviceaccount", name);
  const role = clusterObject("rbac.authorization.k8s.io/v1", "ClusterRole", name, { rules: [...rules, ALWAYS] });
  const binding = clusterObject("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", name, {
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name },
    subjects: [{ kind: "ServiceAccount", name, namespace: "default" }],
  });
  await plane.kubectl("apply", "-f", "-", { input: file(role, binding) });
  const { stdout } = await plane.kubectl("-n", "default", "create", "token", name);
  return plane.kubeconfigFor(stdout.trim());
}
