# Lets Prometheus scrape a Keelson Pod that listens on a non-loopback address (--http-address :10270). This file has an
# entry for scrape_configs, and the permission that Prometheus's ServiceAccount needs. The static Pod does not need this
# file, because it listens on loopback: a Prometheus agent on the same host scrapes http://127.0.0.1:10270/metrics.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: keelson-metrics-reader
rules:
  - nonResourceURLs: ["/metrics"]
    verbs: ["get"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: keelson-metrics-reader
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: keelson-metrics-reader
subjects:
  - kind: ServiceAccount
    name: prometheus
    namespace: monitoring
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: keelson-scrape
  namespace: monitoring
data:
  keelson.yaml: |
    scrape_configs:
      - job_name: keelson
        scheme: https
        authorization:
          credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token
        # If --http-tls-cert is set, configure that certificate's CA here instead of skipping verification.
        tls_config:
          insecure_skip_verify: true
        kubernetes_sd_configs:
          - role: pod
            namespaces:
              names: [keelson-system, sriov-network-operator]
        relabel_configs:
          - source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name]
            regex: keelson.*
            action: keep
          - source_labels: [__meta_kubernetes_pod_ip]
            regex: (.+)
            target_label: __address__
            replacement: $1:10270
