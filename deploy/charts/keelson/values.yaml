# With these values the chart makes the same objects as deploy/base.

# -- Of the Deployment, the roles and the ServiceAccount.
name: keelson
image:
  # -- As the release's archive is imported on a node; from a registry, its place there.
  repository: localhost/keelson
  # -- Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
replicas: 2
# -- lease: a Lease of its own; true: follow kube-controller-manager; false: act always (one replica only).
leaderElect: lease
# -- Further flags of `keelson run`, and environment variables.
args: []
env: []
# -- Add-ons: file name to manifest. They stand in the ConfigMap `addonsConfigMap`; where it is empty, keep that yourself.
addons: {}
addonsConfigMap: keelson-addons
# -- Overrides: file name to partial objects (docs/guides/overrides.md). The chart puts them in a ConfigMap.
overrides: {}
# -- The name of that ConfigMap; default NAME-overrides. If `overrides` is empty, name one that you maintain yourself.
overridesConfigMap: ""
# -- Namespace of manifests that name none. Empty: `default` for a new installation; an existing one keeps its namespace.
defaultNamespace: ""
# -- Manage another cluster: a Secret in the release's namespace with its kubeconfig (docs/guides/many-clusters.md).
kubeconfigSecret: ""
# -- Cluster API: value. Kamaji: admin.svc or admin.conf.
kubeconfigSecretKey: value
# -- The `cluster` label on metrics. Default: kubeconfigSecret without -kubeconfig or -admin-kubeconfig.
clusterName: ""
rbac:
  # -- false: you give the rights, those of `keelson rbac DIR` say.
  create: true
  rules:
    - apiGroups: ["*"]
      resources: ["*"]
      verbs: ["*"]
serviceAccount:
  create: true
podDisruptionBudget: true
# -- A Service for metrics and dashboard.
service: true
# -- A PodMonitor for the Prometheus operator, with an account that may read metrics; labels are for its selector.
podMonitor: false
podMonitorLabels: {}
# -- With kubeconfigSecret: a Secret whose key `token` is a token of the workload cluster that may get /metrics.
podMonitorTokenSecret: ""
priorityClassName: system-cluster-critical
# -- A ResourceQuota for a system priority class. Without one, GKE rejects the Pods.
resourceQuota: true
resources:
  requests:
    cpu: 100m
    memory: 96Mi
nodeSelector:
  kubernetes.io/os: linux
tolerations:
  - key: node-role.kubernetes.io/control-plane
    operator: Exists
    effect: NoSchedule
  - key: CriticalAddonsOnly
    operator: Exists
