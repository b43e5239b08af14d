{{- with .Values.supportedNics }}
# The NICs that policies may select, by PCI ids: vendor, physical function, virtual function. The config daemon and
# the admission webhook do not start without it; add a line for any other NIC. If the upstream operator is installed,
# this ConfigMap already exists.
apiVersion: v1
kind: ConfigMap
metadata:
  name: supported-nic-ids
  namespace: {{ $.Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: keelson
data:
  {{- toYaml . | nindent 2 }}
{{- end }}
