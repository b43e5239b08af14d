# Metrics and dashboard, with TLS, authentication and RBAC (docs/reference/serving.md).
apiVersion: v1
kind: Service
metadata:
  name: keelson-sriov
  namespace: sriov-network-operator
  labels:
    app.kubernetes.io/name: keelson-sriov
    app.kubernetes.io/part-of: keelson
spec:
  selector:
    app.kubernetes.io/name: keelson-sriov
  ports:
    - name: http
      port: 10270
      targetPort: http
