{{- define "metadata" }}
metadata:
  name: {{ quote .SRIOVMutatingWebhookName }}
{{- if eq .ClusterType "openshift" }}
  annotations:
    service.beta.openshift.io/inject-cabundle: "true"
{{- else if and .CertManagerEnabled (eq .ClusterType "kubernetes") }}
  annotations:
    cert-manager.io/inject-ca-from: {{ printf "%s/%s" .Namespace .OperatorWebhookSecretName | quote }}
{{- end }}
{{- end }}
{{- define "caBundle" }}
{{- if and (not .CertManagerEnabled) (eq .ClusterType "kubernetes") }}
      caBundle: {{ quote .OperatorWebhookCA }}
{{- end }}
{{- end -}}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
{{- template "metadata" . }}
webhooks:
  - name: operator-webhook.sriovnetwork.openshift.io
    sideEffects: None
    admissionReviewVersions: [v1, v1beta1]
    failurePolicy: Fail
    clientConfig:
      service:
        name: operator-webhook-service
        namespace: {{ quote .Namespace }}
        path: /mutating-custom-resource
{{- template "caBundle" . }}
    rules:
      - operations: [CREATE, UPDATE]
        apiGroups: [sriovnetwork.openshift.io]
        apiVersions: [v1]
        resources: [sriovnetworknodepolicies]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
{{- template "metadata" . }}
webhooks:
  - name: operator-webhook.sriovnetwork.openshift.io
    sideEffects: None
    admissionReviewVersions: [v1, v1beta1]
    failurePolicy: Fail
    clientConfig:
      service:
        name: operator-webhook-service
        namespace: {{ quote .Namespace }}
        path: /validating-custom-resource
{{- template "caBundle" . }}
    rules:
      - operations: [CREATE, UPDATE, DELETE]
        apiGroups: [sriovnetwork.openshift.io]
        apiVersions: [v1]
        resources: [sriovnetworknodepolicies]
      - operations: [CREATE, UPDATE, DELETE]
        apiGroups: [sriovnetwork.openshift.io]
        apiVersions: [v1]
        resources: [sriovoperatorconfigs]
      - operations: [CREATE, UPDATE, DELETE]
        apiGroups: [sriovnetwork.openshift.io]
        apiVersions: [v1]
        resources: [sriovnetworkpoolconfigs]
{{- if get . "Post16" }}
      # In upstream operator releases after 1.6, networks may be in any namespace.
      - operations: [CREATE, UPDATE]
        apiGroups: [sriovnetwork.openshift.io]
        apiVersions: [v1]
        resources: [sriovnetworks, sriovibnetworks, ovsnetworks]
{{- end }}
