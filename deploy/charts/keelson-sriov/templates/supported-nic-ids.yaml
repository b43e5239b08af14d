{{- with .Values.supportedNics }}
# The NICs that policies may select, by PCI ids: vendor, physical function, virtual function. The config daemon and
# the admission webhook do not start without this ConfigMap. Add a line for any other NIC. If the upstream operator is
# installed, this ConfigMap already exists.
apiVersion: v1
kind: ConfigMap
metadata:
  name: supported-nic-ids
  namespace: {{ $.Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: keelson
data:
  {{- $isPost16 := eq (toString $.Values.environment.SRIOV_COMPATIBILITY) "post-1.6" }}
  {{- toYaml (merge (dict) . (ternary (default (dict) $.Values.post16Nics) (dict) $isPost16)) | nindent 2 }}
{{- end }}
