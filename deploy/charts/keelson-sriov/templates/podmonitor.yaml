{{- if .Values.podMonitor }}
{{- $reader := "keelson-sriov-metrics-reader" }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: keelson-sriov
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: keelson-sriov
    app.kubernetes.io/part-of: keelson
    {{- with .Values.podMonitorLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson-sriov
  podMetricsEndpoints:
    - port: http
      scheme: https
      path: /metrics
      tlsConfig: {insecureSkipVerify: true}
      authorization:
        credentials: {name: {{ $reader }}, key: token}
---
# Prometheus authenticates with this token, which may only read metrics.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $reader }}
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: keelson-sriov
    app.kubernetes.io/part-of: keelson
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: {{ $reader }}
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: keelson-sriov
    app.kubernetes.io/part-of: keelson
  annotations:
    kubernetes.io/service-account.name: {{ $reader }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $reader }}
  labels:
    app.kubernetes.io/name: keelson-sriov
    app.kubernetes.io/part-of: keelson
rules:
  - nonResourceURLs: ["/metrics"]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $reader }}
  labels:
    app.kubernetes.io/name: keelson-sriov
    app.kubernetes.io/part-of: keelson
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $reader }}
subjects:
  - kind: ServiceAccount
    name: {{ $reader }}
    namespace: {{ .Release.Namespace }}
{{- end }}
