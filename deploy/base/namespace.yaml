# Anyone who can write ConfigMaps or Secrets in this namespace can make Keelson apply any object, with all of Keelson's
# permissions.
apiVersion: v1
kind: Namespace
metadata:
  name: keelson-system
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
