# Without match conditions, the webhook is called for every new Pod. The failure policy is then Ignore, because with Fail an
# injector outage would block all Pod creation in the cluster.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: network-resources-injector-config
{{- if eq .ClusterType "openshift" }}
  annotations:
    service.beta.openshift.io/inject-cabundle: "true"
{{- else if and .CertManagerEnabled (eq .ClusterType "kubernetes") }}
  annotations:
    cert-manager.io/inject-ca-from: {{ printf "%s/%s" .Namespace .InjectorWebhookSecretName | quote }}
{{- end }}
webhooks:
  - name: network-resources-injector-config.k8s.io
    sideEffects: None
    admissionReviewVersions: [v1, v1beta1]
{{- if .resourceInjectorMatchCondition }}
    failurePolicy: Fail
    matchConditions:
      - name: include-networks-annotation
        expression: >-
          has(object.metadata.annotations) && "k8s.v1.cni.cncf.io/networks" in object.metadata.annotations
{{- else }}
    failurePolicy: Ignore
{{- end }}
    clientConfig:
      service:
        name: network-resources-injector-service
        namespace: {{ quote .Namespace }}
        path: /mutate
{{- if and (not .CertManagerEnabled) (eq .ClusterType "kubernetes") }}
      caBundle: {{ quote .InjectorWebhookCA }}
{{- end }}
    rules:
      - operations: [CREATE]
        apiGroups: [apps, ""]
        apiVersions: [v1]
        resources: [pods]
