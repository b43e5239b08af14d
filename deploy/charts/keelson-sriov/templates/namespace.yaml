{{- /*
The config daemon and the device plugin are privileged, so label the namespace that --create-namespace creates. Skipped
if the namespace exists (the release does not own it), with Helm 3 (which would create it twice), and with
`helm template` (which cannot look it up).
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
