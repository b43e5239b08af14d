{{- /* Helm cannot adopt a Lease that an earlier Keelson created itself. */}}
{{- $live := lookup "coordination.k8s.io/v1" "Lease" .Release.Namespace "keelson-sriov" }}
{{- if or (not $live) (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) .Release.Name) }}
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: keelson-sriov
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: keelson
{{- end }}
