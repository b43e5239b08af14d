# For leader election. It is declared here so that uninstalling deletes it.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: keelson-sriov
  namespace: sriov-network-operator
  labels:
    app.kubernetes.io/part-of: keelson
