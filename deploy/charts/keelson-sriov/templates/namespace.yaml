{{- /*
The config daemon and the device plugin are privileged, so label the namespace that --create-namespace creates.
An existing namespace is not the release's to change, Helm 3 would create it twice, and `helm template` cannot tell.
*/}}
{{- if and (not (hasPrefix "v3." .Capabilities.HelmVersion.Version)) (lookup "v1" "Namespace" "" "kube-system") (not (lookup "v1" "Namespace" "" .Release.Namespace)) }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ .Release.Namespace }}
  labels:
    pod-security.kubernetes.io/enforce: privileged
  annotations:
    helm.sh/resource-policy: keep
{{- end }}
