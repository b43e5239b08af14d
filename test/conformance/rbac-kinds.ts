import type { Random } from "../random.ts";
import type { KindSpec } from "./kind-spec.ts";
import { maybe } from "./random-fields.ts";
import type { Json } from "./target.ts";

function rules(r: Random): Json {
  return r.some(["pods", "services", "configmaps"], 0.6).map((resource) => ({
    apiGroups: [r.pick<Json>(["", "apps"])],
    resources: [resource],
    verbs: r.shuffled(["get", ...r.some(["list", "watch"], 0.5)]),
    ...maybe(r, 0.2, () => ({ resourceNames: ["n"] })),
  }));
}

function subjects(r: Random): Json {
  return r.some(
    [
      { kind: "ServiceAccount", name: "a", namespace: "default" },
      { kind: "User", name: "u" },
      { kind: "Group", name: "g", apiGroup: "rbac.authorization.k8s.io" },
    ],
    0.6,
  );
}

const RBAC = "rbac.authorization.k8s.io/v1";
const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "view" };

/** Roles and their bindings. */
export const RBAC_KINDS: readonly KindSpec[] = [
  {
    apiVersion: RBAC,
    kind: "Role",
    resource: "roles",
    namespaced: true,
    content: (r) => maybe(r, 0.9, () => ({ rules: rules(r) })),
    edits: (r) => ({ rules: rules(r) }),
  },
  {
    apiVersion: RBAC,
    kind: "ClusterRole",
    resource: "clusterroles",
    namespaced: false,
    content: (r) =>
      maybe(r, 0.9, () => ({
        rules: [...rules(r), ...r.some([{ nonResourceURLs: ["/healthz"], verbs: ["get"] }], 0.3)],
      })),
    edits: (r) => ({ rules: rules(r) }),
  },
  {
    apiVersion: RBAC,
    kind: "RoleBinding",
    resource: "rolebindings",
    namespaced: true,
    content: (r) => ({ roleRef, ...maybe(r, 0.9, () => ({ subjects: subjects(r) })) }),
    edits: (r) => ({ subjects: subjects(r) }),
  },
  {
    apiVersion: RBAC,
    kind: "ClusterRoleBinding",
    resource: "clusterrolebindings",
    namespaced: false,
    content: (r) => ({ roleRef, ...maybe(r, 0.9, () => ({ subjects: subjects(r) })) }),
    edits: (r) => ({ subjects: subjects(r) }),
  },
];
