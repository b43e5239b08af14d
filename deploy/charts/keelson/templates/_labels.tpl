{{- define "keelson.labels" -}}
app.kubernetes.io/name: {{ include "keelson.name" . }}
app.kubernetes.io/part-of: keelson
{{- end -}}

{{/*
Quotes label and annotation values. --set parses `true` and digits as a boolean and a number, which the API server
rejects.
*/}}
{{- define "keelson.strings" -}}
{{- range $key, $value := . }}
{{- if not (kindIs "invalid" $value) }}
{{ $key | quote }}: {{ kindIs "string" $value | ternary $value (toJson $value) | toJson }}
{{- end }}
{{- end }}
{{- end -}}
