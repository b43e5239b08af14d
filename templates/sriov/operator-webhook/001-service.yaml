# The API server uses this Service to reach the admission webhook for the SR-IOV custom resources.
apiVersion: v1
kind: Service
metadata:
  name: operator-webhook-service
  namespace: {{ quote .Namespace }}
{{- if eq .ClusterType "openshift" }}
  annotations:
    service.alpha.openshift.io/serving-cert-secret-name: {{ quote .OperatorWebhookSecretName }}
{{- end }}
spec:
  selector:
    app: operator-webhook
  ports:
    - port: 443
      targetPort: 6443
