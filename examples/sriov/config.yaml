# Enables both webhooks and the metrics exporter, and runs the config daemon on the worker nodes of zone `a`. The operator
# uses only this one SriovOperatorConfig in its namespace.
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovOperatorConfig
metadata:
  name: default
  namespace: sriov-network-operator
spec:
  enableInjector: true
  enableOperatorWebhook: true
  logLevel: 1
  configDaemonNodeSelector:
    node-role.kubernetes.io/worker: ""
    topology.kubernetes.io/zone: a
  featureGates:
    metricsExporter: true
    resourceInjectorMatchCondition: true
