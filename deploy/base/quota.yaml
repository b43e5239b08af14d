# GKE admits Pods of a critical priority class only in namespaces that have a quota for that class.
# This quota is not meant to limit anything.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: keelson
  namespace: keelson-system
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
spec:
  hard:
    pods: 1G
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [system-cluster-critical]
