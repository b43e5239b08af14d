# For leader election. It is declared here so that uninstalling deletes it, and a new installation need not wait for it to expire.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: keelson-addon
  namespace: kube-system
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
