{{- define "keelson.labels" -}}
app.kubernetes.io/name: {{ include "keelson.name" . }}
app.kubernetes.io/part-of: keelson
{{- end -}}
