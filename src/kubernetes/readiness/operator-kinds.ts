// When the resources of common operators are ready. docs/reference/readiness.md has the same table.

/** The readiness of some kinds of one API group, in the syntax of `keelson.dev/ready-when`. */
export interface OperatorRule {
  readonly group: string;
  readonly kinds: readonly string[];
  /** One of these must be met. */
  readonly when: readonly string[];
  /** Some versions or setups never write this status, so only a contrary value for the current generation is unready. */
  readonly isOptional?: true;
  /** A list in the status. The rule applies to each of its entries. */
  readonly each?: string;
  /** Kinds that the resource needs without naming them. */
  readonly needs?: readonly string[];
}

const READY = ["condition=Ready"];
const GATEWAY = "gateway.networking.k8s.io";
const PROMETHEUS = "monitoring.coreos.com";
/** The API group of CloudNativePG. */
export const POSTGRES = "postgresql.cnpg.io";
const STORAGE = ["StorageClass", "CSIDriver"];

export const OPERATOR_RULES: readonly OperatorRule[] = [
  { group: "cert-manager.io", kinds: ["Certificate", "Issuer", "ClusterIssuer"], when: READY },
  { group: GATEWAY, kinds: ["GatewayClass"], when: ["condition=Accepted"] },
  {
    group: GATEWAY,
    kinds: ["Gateway"],
    when: ["condition=Programmed"],
    needs: ["IPAddressPool", "CiliumLoadBalancerIPPool"],
  },
  {
    group: GATEWAY,
    kinds: ["HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute"],
    when: ["condition=Accepted"],
    each: "parents",
    isOptional: true,
  },
  {
    group: PROMETHEUS,
    kinds: ["Prometheus", "Alertmanager", "ThanosRuler"],
    when: ["condition=Available"],
    needs: STORAGE,
  },
  { group: PROMETHEUS, kinds: ["PrometheusAgent"], when: ["condition=Available"], isOptional: true, needs: STORAGE },
  {
    group: PROMETHEUS,
    kinds: ["Prometheus", "Alertmanager", "ThanosRuler", "PrometheusAgent"],
    when: ["condition=Reconciled"],
    isOptional: true,
  },
  {
    group: "external-secrets.io",
    kinds: ["ExternalSecret", "ClusterExternalSecret", "SecretStore", "ClusterSecretStore", "PushSecret"],
    when: READY,
  },
  { group: POSTGRES, kinds: ["Cluster"], when: READY, needs: STORAGE },
  { group: POSTGRES, kinds: ["Database", "Publication", "Subscription"], when: ["jsonpath={.status.applied}=true"] },
  {
    group: "ceph.rook.io",
    kinds: [
      "CephCluster",
      "CephBlockPool",
      "CephBlockPoolRadosNamespace",
      "CephFilesystem",
      "CephFilesystemSubVolumeGroup",
      "CephObjectStore",
      "CephObjectStoreUser",
      "CephNFS",
      "CephClient",
    ],
    // A running CephCluster keeps its condition while a new operator restarts every daemon, in the phase Progressing.
    when: ["jsonpath={.status.phase}=Ready", "jsonpath={.status.phase}=Connected", ...READY],
    needs: ["CephCluster"],
  },
  { group: "keda.sh", kinds: ["ScaledObject", "ScaledJob"], when: READY },
  {
    group: "operator.tigera.io",
    kinds: ["Installation", "APIServer"],
    when: ["condition=Degraded=False"],
    isOptional: true,
  },
  {
    group: "cilium.io",
    kinds: ["CiliumNetworkPolicy", "CiliumClusterwideNetworkPolicy"],
    when: ["condition=Valid"],
    isOptional: true,
  },
  {
    group: "cilium.io",
    kinds: ["CiliumLoadBalancerIPPool"],
    when: ["condition=cilium.io/PoolConflict=False"],
    isOptional: true,
  },
];

/** The rules of a kind. */
export function operatorRulesOf({ group, kind }: { group: string; kind: string }): readonly OperatorRule[] {
  return OPERATOR_RULES.filter((rule) => rule.group === group && rule.kinds.includes(kind));
}
