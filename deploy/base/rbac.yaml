# The default role allows everything, because add-ons can contain any kind, including roles. `keelson rbac DIR` prints a
# least-privilege role for one directory.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: keelson
  namespace: keelson-system
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: keelson
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
rules:
  - apiGroups: ["*"]
    resources: ["*"]
    verbs: ["*"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: keelson
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: keelson
subjects:
  - kind: ServiceAccount
    name: keelson
    namespace: keelson-system
