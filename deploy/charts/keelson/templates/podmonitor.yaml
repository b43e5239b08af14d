{{- if .Values.podMonitor }}
{{- $reader := printf "%s-metrics-reader" (include "keelson.name" .) }}
{{- if .Values.kubeconfigSecret }}
{{- $reader = required "podMonitor with kubeconfigSecret needs podMonitorTokenSecret: the workload cluster authenticates scrapes" .Values.podMonitorTokenSecret }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "keelson.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
    {{- with .Values.podMonitorLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ include "keelson.name" . }}
  podMetricsEndpoints:
    - port: http
      scheme: https
      path: /metrics
      tlsConfig: {insecureSkipVerify: true}
      authorization:
        credentials: {name: {{ $reader }}, key: token}
{{- if not .Values.kubeconfigSecret }}
---
# Prometheus authenticates with this token, which may only read metrics.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $reader }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: {{ $reader }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
  annotations:
    kubernetes.io/service-account.name: {{ $reader }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $reader }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
rules:
  - nonResourceURLs: ["/metrics"]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $reader }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $reader }}
subjects:
  - kind: ServiceAccount
    name: {{ $reader }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- end }}
