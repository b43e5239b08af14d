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
  {{- include "keelson.rejectSecrets" (dict "name" (print "addons." $file) "text" (toString $text)) }}
  {{ $file | quote }}: {{ $text | quote }}
  {{- end }}
{{- end }}
