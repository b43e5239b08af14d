{{- if and (ne (toString .Values.resourceQuota) "false") (hasPrefix "system-" (toString .Values.priorityClassName)) }}
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ include "keelson.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
spec:
  hard:
    pods: 1G
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [{{ .Values.priorityClassName }}]
{{- end }}
