# With these values the chart renders the same objects as deploy/base.

# -- Name of the Deployment, the roles and the ServiceAccount.
name: keelson
image:
  # -- The default is the image's name after importing the release archive on a node. Change it to pull from a registry.
  repository: localhost/keelson
  # -- Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
replicas: 2
# -- lease: a Lease of its own; true: follow kube-controller-manager; false: no election (one replica only).
leaderElect: lease
# -- Further flags of `keelson run`, and environment variables.
args: []
env: []
# -- Add-ons: file name to manifest. They are stored in the ConfigMap `addonsConfigMap`. If empty, create that ConfigMap yourself.
addons: {}
addonsConfigMap: keelson-addons
# -- Follow an OCI artifact instead of `addonsConfigMap` (docs/guides/delivery.md).
artifact:
  # -- oci://HOST/REPOSITORY:TAG, or oci://HOST/REPOSITORY@sha256:DIGEST.
  reference: ""
  # -- cosign public keys in PEM, one after the other. If set, only an artifact that one of them signed is used.
  verifyKeys: ""
  # -- An image pull Secret (kubernetes.io/dockerconfigjson) for the artifact and for OCI charts.
  pullSecret: ""
  # -- CA certificates of the registries of the artifact and of OCI charts, in PEM.
  ca: ""
  plainHttp: false
sops:
  # -- The Secret with the age keys for encrypted files, and the data key that contains them. Use the image keelson-sops. For a KMS, use `serviceAccount.annotations` or `env`.
  ageKeySecret: ""
  ageKeySecretKey: age.agekey
# -- Folders of `_environments` to apply, separated by commas (docs/guides/environments.md). Empty: the environment stored in the cluster.
environment: ""
# -- Overrides: file name to partial objects (docs/guides/overrides.md). The chart puts them in a ConfigMap.
overrides: {}
# -- The name of the overrides ConfigMap; default NAME-overrides. If `overrides` is empty, name a ConfigMap that you maintain yourself.
overridesConfigMap: ""
# -- Namespace of manifests that name none. Empty: `default` for a new installation; an existing one keeps its namespace.
defaultNamespace: ""
# -- Manage another cluster: a Secret in the release's namespace with its kubeconfig (docs/guides/many-clusters.md).
kubeconfigSecret: ""
# -- The Secret key that contains the kubeconfig: `value` for Cluster API, `admin.svc` or `admin.conf` for Kamaji.
kubeconfigSecretKey: value
# -- The `cluster` label on metrics. Default: kubeconfigSecret without -kubeconfig or -admin-kubeconfig.
clusterName: ""
rbac:
  # -- false: grant the permissions yourself. With the default name and namespace, before or after the installation:
  #   keelson rbac DIR --leader-elect=lease --http-address=:10270 | kubectl apply -f -
  # Otherwise add --name and --service-account-namespace. podMonitor still creates its own role.
  create: true
  rules:
    - apiGroups: ["*"]
      resources: ["*"]
      verbs: ["*"]
serviceAccount:
  create: true
  # -- Annotations of the ServiceAccount, for example a cloud identity for a KMS or a credential helper (docs/guides/delivery.md).
  annotations: {}
podLabels: {}
podAnnotations: {}
# -- Init containers, for example to copy a Docker credential helper into a volume. They run as the Pod's user, 65532.
initContainers: []
extraVolumes: []
# -- Volume mounts for the keelson container.
extraVolumeMounts: []
podDisruptionBudget: true
# -- A Service for metrics and dashboard.
service: true
# -- Create a PodMonitor for the Prometheus operator, and a ServiceAccount that may read metrics. Set podMonitorLabels
# to match Prometheus's podMonitorSelector.
podMonitor: false
podMonitorLabels: {}
# -- With kubeconfigSecret: a Secret whose key `token` contains a workload cluster token with permission to get /metrics.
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
