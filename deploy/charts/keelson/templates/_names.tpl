{{/* Releases for workload clusters can share a namespace, so their objects are named after the release by default. */}}
{{- define "keelson.name" -}}
{{- range $key, $_ := omit .Values "kubeconfigSecret" "kubeconfigSecretKey" -}}
{{- if regexMatch "^kube[-_]?config[-_]?secret" (lower $key) -}}
{{- fail (printf "unknown value %s: use kubeconfigSecret and kubeconfigSecretKey, or the add-ons go to this cluster" $key) -}}
{{- end -}}
{{- end -}}
{{- if and .Values.kubeconfigSecret (eq .Values.name "keelson") }}{{ .Release.Name }}{{ else }}{{ .Values.name }}{{ end -}}
{{- end -}}

{{- define "keelson.addons" -}}
{{- if and .Values.kubeconfigSecret .Values.addons (eq .Values.addonsConfigMap "keelson-addons") -}}
{{ include "keelson.name" . }}-addons
{{- else -}}
{{ .Values.addonsConfigMap }}
{{- end -}}
{{- end -}}

{{/* The ConfigMap with the overrides; empty if there are none. */}}
{{- define "keelson.overrides" -}}
{{- if .Values.overridesConfigMap -}}
{{ .Values.overridesConfigMap }}
{{- else if .Values.overrides -}}
{{ include "keelson.name" . }}-overrides
{{- end -}}
{{- end -}}

{{- define "keelson.cluster" -}}
{{ .Values.clusterName | default (.Values.kubeconfigSecret | default "" | trimSuffix "-kubeconfig" | trimSuffix "-admin") }}
{{- end -}}

{{/*
The namespace for manifests that have none. In keelson-system the program chooses it. In any other namespace the program
would use the Pod's, so a new release passes `default`, and upgrades keep that flag. `helm template` cannot distinguish
an install from an upgrade, and passes nothing.
*/}}
{{- define "keelson.defaultNamespace" -}}
{{- if .Values.defaultNamespace -}}
{{ .Values.defaultNamespace }}
{{- else if and (not .Values.kubeconfigSecret) (ne .Release.Namespace "keelson-system") -}}
{{- $live := lookup "apps/v1" "Deployment" .Release.Namespace .Values.name | toJson -}}
{{- $isNew := and .Release.IsInstall (lookup "apps/v1" "Deployment" .Release.Namespace "") -}}
{{- if or $isNew (contains "\"--namespace=default\"" $live) }}default{{ end -}}
{{- end -}}
{{- end -}}
