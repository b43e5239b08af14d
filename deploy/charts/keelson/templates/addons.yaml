{{- with .Values.addons }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "keelson.addons" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "keelson.labels" $ | nindent 4 }}
data:
  # Lets `keelson wait` find this ConfigMap.
  {{ printf "%s.%s.keelson-configmaps" $.Release.Namespace (include "keelson.addons" $) | quote }}: ""
  {{- range $file, $text := . }}
  {{ $file | quote }}: {{ $text | quote }}
  {{- end }}
{{- end }}
