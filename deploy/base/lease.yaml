# The Lease for leader election. Declaring it here means that uninstalling deletes it, so a new installation does not have
# to wait for an old Lease to expire.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: keelson-addon
  namespace: kube-system
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
