{{/* Rejects values that would have no effect. */}}
{{- define "keelson.checkHostNetwork" -}}
{{- if and .Values.hostNetwork .Values.podMonitor -}}
{{- fail "podMonitor cannot be used with hostNetwork, because metrics are then served only on the node's loopback address" -}}
{{- end -}}
{{- if and (.Values.apiServer | default dict).host (or .Values.kubeconfigSecret (not .Values.hostNetwork)) -}}
{{- fail "apiServer.host needs hostNetwork=true, and cannot be used with kubeconfigSecret" -}}
{{- end -}}
{{- end -}}
