# Anyone who can write ConfigMaps or Secrets in this namespace controls what Keelson applies, with all of its
# permissions.
apiVersion: v1
kind: Namespace
metadata:
  name: keelson-system
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
