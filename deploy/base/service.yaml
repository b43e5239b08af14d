# Metrics and dashboard, with TLS, authentication and RBAC (docs/reference/serving.md).
apiVersion: v1
kind: Service
metadata:
  name: keelson
  namespace: keelson-system
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
spec:
  selector:
    app.kubernetes.io/name: keelson
  ports:
    - name: http
      port: 10270
      targetPort: http
