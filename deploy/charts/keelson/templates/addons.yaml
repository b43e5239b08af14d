{{- with .Values.addons }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "keelson.addons" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "keelson.labels" $ | nindent 4 }}
data:
  {{- range $file, $text := . }}
  {{ $file | quote }}: {{ $text | quote }}
  {{- end }}
{{- end }}
