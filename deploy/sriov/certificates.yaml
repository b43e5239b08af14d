# cert-manager issues the certificates of the webhooks and the metrics exporter. Each Certificate has the same name as
# its Secret, because cert-manager uses that name to find the webhooks' CA.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: keelson-sriov
  namespace: sriov-network-operator
  labels:
    app.kubernetes.io/part-of: keelson
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: network-resources-injector-cert
  namespace: sriov-network-operator
  labels:
    app.kubernetes.io/part-of: keelson
spec:
  secretName: network-resources-injector-cert
  dnsNames:
    - network-resources-injector-service.sriov-network-operator.svc
  issuerRef:
    name: keelson-sriov
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: operator-webhook-cert
  namespace: sriov-network-operator
  labels:
    app.kubernetes.io/part-of: keelson
spec:
  secretName: operator-webhook-cert
  dnsNames:
    - operator-webhook-service.sriov-network-operator.svc
  issuerRef:
    name: keelson-sriov
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: metrics-exporter-cert
  namespace: sriov-network-operator
  labels:
    app.kubernetes.io/part-of: keelson
spec:
  secretName: metrics-exporter-cert
  dnsNames:
    - sriov-network-metrics-exporter-service.sriov-network-operator.svc
  issuerRef:
    name: keelson-sriov
