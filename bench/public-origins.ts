// Twelve public charts, three release manifests and one kustomization. The user provides their files.

/** Whose a public add-on is, and how it is installed. */
export interface Origin {
  readonly name: string;
  readonly namespace: string;
  /** `OWNER/NAME` on GitHub. */
  readonly project: string;
  /** The values without which the chart does not install. */
  readonly values?: Readonly<Record<string, unknown>>;
  /** The chart generates passwords or certificates, which differ between any two installations. */
  readonly isRandom?: true;
}

/** In an order in which a loop of Helm can install the charts. */
export const ORIGINS: readonly Origin[] = [
  { name: "traefik", namespace: "traefik", project: "traefik/traefik-helm-chart" },
  { name: "harbor", namespace: "harbor", project: "goharbor/harbor-helm", isRandom: true },
  {
    name: "kube-prometheus-stack",
    namespace: "monitoring",
    project: "prometheus-community/helm-charts",
    isRandom: true,
  },
  { name: "rook-ceph", namespace: "rook-ceph", project: "rook/rook" },
  { name: "gpu-operator", namespace: "gpu-operator", project: "NVIDIA/gpu-operator" },
  { name: "istiod", namespace: "istio-system", project: "istio/istio" },
  { name: "external-secrets", namespace: "external-secrets", project: "external-secrets/external-secrets" },
  {
    name: "velero",
    namespace: "velero",
    project: "vmware-tanzu/helm-charts",
    values: {
      snapshotsEnabled: false,
      configuration: { backupStorageLocation: [{ name: "default", provider: "aws", bucket: "b" }] },
    },
  },
  { name: "sealed-secrets", namespace: "kube-system", project: "bitnami-labs/sealed-secrets" },
  {
    name: "cluster-autoscaler",
    namespace: "kube-system",
    project: "kubernetes/autoscaler",
    values: { autoDiscovery: { clusterName: "c" } },
  },
  {
    name: "kube-vip",
    namespace: "kube-system",
    project: "kube-vip/helm-charts",
    values: { config: { address: "192.0.2.10" } },
  },
  { name: "cloudnative-pg", namespace: "cnpg-system", project: "cloudnative-pg/charts" },
  { name: "metallb-release", namespace: "metallb-system", project: "metallb/metallb" },
  { name: "longhorn-release", namespace: "longhorn-system", project: "longhorn/longhorn" },
  { name: "multus", namespace: "kube-system", project: "k8snetworkplumbingwg/multus-cni" },
  { name: "keda", namespace: "keda", project: "kedacore/keda" },
];
