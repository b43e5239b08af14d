{{- if and (eq (toString .Values.leaderElect) "lease") (not .Values.kubeconfigSecret) }}
{{- /* Helm refuses to adopt a Lease that a running Keelson created. */}}
{{- $live := lookup "coordination.k8s.io/v1" "Lease" "kube-system" "keelson-addon" }}
{{- $owner := dig "metadata" "annotations" dict $live }}
{{- $isOurs := and (eq (get $owner "meta.helm.sh/release-name") .Release.Name) (eq (get $owner "meta.helm.sh/release-namespace") .Release.Namespace) }}
{{- if or (not $live) $isOurs }}
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: keelson-addon
  namespace: kube-system
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
{{- end }}
{{- end }}
