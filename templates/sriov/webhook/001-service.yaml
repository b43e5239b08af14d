# The API server uses this Service to reach the network resources injector.
apiVersion: v1
kind: Service
metadata:
  name: network-resources-injector-service
  namespace: {{ quote .Namespace }}
{{- if eq .ClusterType "openshift" }}
  annotations:
    service.alpha.openshift.io/serving-cert-secret-name: {{ quote .InjectorWebhookSecretName }}
{{- end }}
spec:
  selector:
    app: network-resources-injector
  ports:
    - port: 443
      targetPort: 6443
