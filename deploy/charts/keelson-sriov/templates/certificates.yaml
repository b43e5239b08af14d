{{- if eq .Values.certificates "cert-manager" }}
# cert-manager issues the certificates of the webhooks and the metrics exporter. Each Certificate has the same name as
# its Secret, because cert-manager uses that name to find the webhooks' CA.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: keelson-sriov
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: keelson
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: network-resources-injector-cert
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: keelson
spec:
  secretName: network-resources-injector-cert
  dnsNames:
    - network-resources-injector-service.{{ .Release.Namespace }}.svc
  issuerRef:
    name: keelson-sriov
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: operator-webhook-cert
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: keelson
spec:
  secretName: operator-webhook-cert
  dnsNames:
    - operator-webhook-service.{{ .Release.Namespace }}.svc
  issuerRef:
    name: keelson-sriov
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: metrics-exporter-cert
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: keelson
spec:
  secretName: metrics-exporter-cert
  dnsNames:
    - sriov-network-metrics-exporter-service.{{ .Release.Namespace }}.svc
  issuerRef:
    name: keelson-sriov
{{- end }}
{{- if eq .Values.certificates "self-made" }}
{{- /* Generated once and kept on upgrades. Keelson reads the webhooks' CA from `bundle`. */}}
{{- $services := dict "network-resources-injector-cert" "network-resources-injector-service" "operator-webhook-cert" "operator-webhook-service" "metrics-exporter-cert" "sriov-network-metrics-exporter-service" }}
{{- range $secret, $service := $services }}
{{- $name := printf "%s.%s.svc" $service $.Release.Namespace }}
{{- $old := lookup "v1" "Secret" $.Release.Namespace $secret }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  namespace: {{ $.Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: keelson
type: kubernetes.io/tls
data:
{{- if $old }}
  {{- toYaml $old.data | nindent 2 }}
{{- else }}
{{- $made := genSelfSignedCert $name nil (list $name) 3650 }}
  tls.crt: {{ $made.Cert | b64enc }}
  tls.key: {{ $made.Key | b64enc }}
  bundle: {{ $made.Cert | b64enc | b64enc }}
{{- end }}
{{- end }}
{{- end }}
