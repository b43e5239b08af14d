{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "keelson.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
{{- end }}
{{- if and .Values.rbac.create (not .Values.kubeconfigSecret) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "keelson.name" . }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
rules:
  {{- toYaml .Values.rbac.rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "keelson.name" . }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "keelson.name" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "keelson.name" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
