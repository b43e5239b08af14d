{{- with .Values.overrides }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "keelson.overrides" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "keelson.labels" $ | nindent 4 }}
data:
  # Lets `keelson wait` find this ConfigMap.
  {{ printf "%s.%s.keelson-configmaps" $.Release.Namespace (include "keelson.overrides" $) | quote }}: ""
  {{- range $file, $text := . }}
  {{- $text = kindIs "string" $text | ternary $text (toYaml $text) }}
  {{- include "keelson.rejectSecrets" (dict "name" (print "overrides." $file) "text" $text) }}
  {{ $file | quote }}: {{ $text | quote }}
  {{- end }}
{{- end }}
