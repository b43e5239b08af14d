import type { Random } from "../random.ts";
import type { KindSpec } from "./kind-spec.ts";
import { NETWORK_KINDS } from "./network-kinds.ts";
import { map, maybe, text } from "./random-fields.ts";
import { RBAC_KINDS } from "./rbac-kinds.ts";
import type { Json } from "./target.ts";
import { WORKLOAD_KINDS } from "./workload-kinds.ts";

function servicePorts(r: Random): Json {
  const numbers = r.shuffled([80, ...r.some([53, 443], 0.5)]);
  return numbers.map((port) => ({
    port,
    name: `n${port}`,
    ...maybe(r, 0.5, () => ({ protocol: r.pick<Json>(["TCP", "UDP"]) })),
    ...maybe(r, 0.5, () => ({ targetPort: r.pick<Json>([8080, "http", 0]) })),
  }));
}

/** The built-in kinds for which the differential test generates random objects. */
export const BUILTIN_KINDS: readonly KindSpec[] = [
  {
    apiVersion: "v1",
    kind: "ConfigMap",
    resource: "configmaps",
    namespaced: true,
    content: (r) => ({
      ...maybe(r, 0.9, () => ({ data: map(r) })),
      ...maybe(r, 0.2, () => ({ binaryData: { bin: "aGVsbG8=" } })),
      ...maybe(r, 0.1, () => ({ immutable: r.chance(0.5) })),
    }),
    edits: (r) =>
      r.pick<Json>([
        { data: map(r) },
        { data: { [r.pick<Json>(["a", "b"])]: null } },
        { data: { a: text(r) } },
        { immutable: true },
      ]),
  },
  {
    apiVersion: "v1",
    kind: "Secret",
    resource: "secrets",
    namespaced: true,
    content: (r) => ({
      ...maybe(r, 0.7, () => ({ data: { a: "YQ==", ...maybe(r, 0.5, () => ({ b: "Yg==" })) } })),
      ...maybe(r, 0.4, () => ({ stringData: map(r) })),
      ...maybe(r, 0.3, () => ({ type: r.pick<Json>(["Opaque", "example.com/x"]) })),
    }),
    edits: (r) => r.pick<Json>([{ data: { c: "Yw==" } }, { stringData: map(r) }, { data: { a: null } }]),
  },
  {
    apiVersion: "v1",
    kind: "Service",
    resource: "services",
    namespaced: true,
    content: (r) => ({
      spec: {
        ports: servicePorts(r),
        ...maybe(r, 0.7, () => ({ selector: map(r) })),
        ...maybe(r, 0.3, () => ({ type: r.pick<Json>(["ClusterIP", "NodePort", "LoadBalancer"]) })),
        ...maybe(r, 0.2, () => ({ sessionAffinity: r.pick<Json>(["None", "ClientIP"]) })),
        ...maybe(r, 0.1, () => ({ clusterIP: "None", type: "ClusterIP" })),
        ...maybe(r, 0.2, () => ({ publishNotReadyAddresses: r.chance(0.5) })),
      },
    }),
    edits: (r) =>
      r.pick<Json>([
        { spec: { selector: map(r) } },
        { spec: { ports: servicePorts(r) } },
        { spec: { sessionAffinity: r.pick<Json>(["None", "ClientIP"]) } },
        { spec: { type: r.pick<Json>(["ClusterIP", "NodePort"]) } },
      ]),
    status: () => ({ loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } }),
  },
  {
    apiVersion: "v1",
    kind: "ServiceAccount",
    resource: "serviceaccounts",
    namespaced: true,
    content: (r) => ({
      ...maybe(r, 0.4, () => ({ automountServiceAccountToken: r.chance(0.5) })),
      ...maybe(r, 0.5, () => ({ imagePullSecrets: r.shuffled(r.some([{ name: "i1" }, { name: "i2" }], 0.6)) })),
      ...maybe(r, 0.4, () => ({ secrets: r.shuffled(r.some([{ name: "s1" }, { name: "s2" }], 0.6)) })),
    }),
    edits: (r) =>
      r.pick<Json>([{ automountServiceAccountToken: r.chance(0.5) }, { imagePullSecrets: [{ name: "i3" }] }]),
  },
  ...WORKLOAD_KINDS,
  ...NETWORK_KINDS,
  ...RBAC_KINDS,
  {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    resource: "poddisruptionbudgets",
    namespaced: true,
    content: (r) => ({
      spec: {
        selector: { matchLabels: map(r, 0.7) },
        ...r.pick<Json>([
          { minAvailable: r.pick<Json>([1, "50%"]) },
          { maxUnavailable: r.pick<Json>([0, 1, "20%"]) },
          {},
        ]),
      },
    }),
    edits: (r) =>
      r.pick<Json>([{ spec: { minAvailable: r.below(3) } }, { spec: { unhealthyPodEvictionPolicy: "AlwaysAllow" } }]),
    status: () => ({ disruptionsAllowed: 1, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1 }),
  },
  {
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    resource: "horizontalpodautoscalers",
    namespaced: true,
    content: (r) => ({
      spec: {
        scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "d" },
        maxReplicas: r.pick<Json>([3, 5]),
        ...maybe(r, 0.5, () => ({ minReplicas: r.pick<Json>([1, 2]) })),
        ...maybe(r, 0.5, () => ({
          metrics: [
            {
              type: "Resource",
              resource: {
                name: r.pick<Json>(["cpu", "memory"]),
                target: { type: "Utilization", averageUtilization: r.pick<Json>([50, 80]) },
              },
            },
          ],
        })),
        ...maybe(r, 0.3, () => ({ behavior: { scaleDown: { stabilizationWindowSeconds: r.pick<Json>([0, 60]) } } })),
      },
    }),
    edits: (r) =>
      r.pick<Json>([{ spec: { maxReplicas: r.pick<Json>([4, 6]) } }, { spec: { minReplicas: r.pick<Json>([1, 2]) } }]),
  },
  {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    resource: "persistentvolumeclaims",
    namespaced: true,
    content: (r) => ({
      spec: {
        accessModes: r.pick<Json>([["ReadWriteOnce"], ["ReadOnlyMany", "ReadWriteOnce"]]),
        resources: { requests: { storage: r.pick<Json>(["1Gi", "1024Mi", "500M"]) } },
        ...maybe(r, 0.4, () => ({ storageClassName: "sc" })),
      },
    }),
    edits: (r) =>
      r.pick<Json>([
        { metadata: { annotations: map(r) } },
        { spec: { storageClassName: "other" } },
        { spec: { resources: { requests: { storage: "2Gi" } } } },
      ]),
  },
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    resource: "storageclasses",
    namespaced: false,
    content: (r) => ({
      provisioner: "example.com/p",
      ...maybe(r, 0.5, () => ({ parameters: { p: "q" } })),
      ...maybe(r, 0.3, () => ({ allowVolumeExpansion: r.chance(0.5) })),
      ...maybe(r, 0.3, () => ({ mountOptions: r.some(["a", "b"], 0.7) })),
      ...maybe(r, 0.3, () => ({ volumeBindingMode: "WaitForFirstConsumer" })),
    }),
    edits: (r) =>
      r.pick<Json>([{ allowVolumeExpansion: r.chance(0.5) }, { parameters: { p: "other" } }, { mountOptions: ["c"] }]),
  },
  {
    apiVersion: "coordination.k8s.io/v1",
    kind: "Lease",
    resource: "leases",
    namespaced: true,
    content: (r) => ({
      spec: {
        ...maybe(r, 0.7, () => ({ holderIdentity: text(r) })),
        ...maybe(r, 0.6, () => ({ leaseDurationSeconds: r.pick<Json>([15, 30]) })),
        ...maybe(r, 0.4, () => ({ renewTime: "2030-01-01T00:00:00.123456Z" })),
      },
    }),
    edits: (r) => r.pick<Json>([{ spec: { holderIdentity: text(r) } }, { spec: { leaseTransitions: r.below(4) } }]),
  },
  {
    apiVersion: "scheduling.k8s.io/v1",
    kind: "PriorityClass",
    resource: "priorityclasses",
    namespaced: false,
    content: (r) => ({
      value: r.pick<Json>([0, 10, 10]),
      ...maybe(r, 0.4, () => ({ description: text(r) })),
      ...maybe(r, 0.3, () => ({ preemptionPolicy: r.pick<Json>(["Never", "PreemptLowerPriority"]) })),
    }),
    edits: (r) => r.pick<Json>([{ description: text(r) }, { value: r.pick<Json>([10, 20]) }]),
  },
  {
    apiVersion: "v1",
    kind: "ResourceQuota",
    resource: "resourcequotas",
    namespaced: true,
    content: (r) => ({
      spec: {
        hard: {
          "count/foos.example.com": r.pick<Json>(["1", "2", "10k"]),
          ...maybe(r, 0.5, () => ({ "count/bars.example.com": "3" })),
        },
      },
    }),
    edits: (r) => ({ spec: { hard: { "count/foos.example.com": r.pick<Json>(["1", "5"]) } } }),
    status: () => ({ hard: { "count/foos.example.com": "1" }, used: { "count/foos.example.com": "0" } }),
  },
  {
    apiVersion: "v1",
    kind: "LimitRange",
    resource: "limitranges",
    namespaced: true,
    content: (r) => ({
      spec: {
        limits: r.some<Json>(
          [
            {
              type: "Container",
              max: { cpu: r.pick<Json>(["1", "2"]) },
              ...maybe(r, 0.5, () => ({ default: { cpu: "500m" } })),
            },
            { type: "Pod", min: { cpu: "10m" } },
          ],
          0.7,
        ),
      },
    }),
    edits: (r) => ({ spec: { limits: [{ type: "Container", max: { memory: r.pick<Json>(["1Gi", "2Gi"]) } }] } }),
  },
  {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    resource: "endpointslices",
    namespaced: true,
    content: (r) => ({
      addressType: "IPv4",
      endpoints: r.some(["10.0.0.1", "10.0.0.2"], 0.7).map((address) => ({
        addresses: [address],
        ...maybe(r, 0.5, () => ({ conditions: { ready: r.chance(0.5) } })),
      })),
      ports: r
        .some([80, 443], 0.7)
        .map((port) => ({ port, ...maybe(r, 0.7, () => ({ name: `n${port}` })) }))
        .slice(0, 1),
    }),
    edits: (r) => ({ ports: [{ name: "x", port: r.pick<Json>([80, 81]) }] }),
  },
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    resource: "ingressclasses",
    namespaced: false,
    content: (r) => ({
      spec: {
        controller: "example.com/c",
        ...maybe(r, 0.5, () => ({ parameters: { kind: "K", name: "n", apiGroup: "example.com" } })),
      },
    }),
    edits: (r) => r.pick<Json>([{ metadata: { annotations: map(r) } }, { spec: { controller: "example.com/other" } }]),
  },
  {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingWebhookConfiguration",
    resource: "validatingwebhookconfigurations",
    namespaced: false,
    content: (r) => ({
      webhooks: r.shuffled(["a.example.com", ...r.some(["b.example.com", "c.example.com"], 0.5)]).map((name) => ({
        name,
        admissionReviewVersions: ["v1"],
        sideEffects: "None",
        failurePolicy: "Ignore",
        clientConfig: r.pick<Json>([{ url: "https://127.0.0.1:1/x" }, { service: { name: "s", namespace: "n" } }]),
        rules: [{ operations: ["CREATE"], apiGroups: ["nowhere.test"], apiVersions: ["v1"], resources: ["nothings"] }],
        ...maybe(r, 0.3, () => ({ timeoutSeconds: r.pick<Json>([5, 10]) })),
        ...maybe(r, 0.3, () => ({ namespaceSelector: { matchLabels: { a: "b" } } })),
      })),
    }),
    edits: (r) => ({ metadata: { annotations: map(r) } }),
  },
];
