apiVersion: sriovnetwork.openshift.io/v1
kind: SriovOperatorConfig
metadata: {name: default}
spec: {enableInjector: true, enableOperatorWebhook: true}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: sriov-network-config-daemon}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: supported-nic-ids}
data: {own: 8086 158b 154c}
---
apiVersion: v1
kind: Secret
metadata: {name: webhooks}
stringData: {ca.crt: dGhlIENB}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {RESOURCE_PREFIX: example.test, CLUSTER_TYPE: kubernetes}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: sriov-network-operator}
spec:
  selector:
    matchLabels: {name: sriov-network-operator}
  template:
    metadata:
      labels: {name: sriov-network-operator}
    spec:
      imagePullSecrets: [{name: registry}]
      containers:
        - name: sriov-network-operator
          image: registry.example/operator:v1.6.0
          envFrom: [{configMapRef: {name: settings}}]
          env:
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: THE_REGISTRY, value: registry.example}
            - {name: TEXT, value: '{{ "{{ not a template }}" }}'}
            - {name: DEV_MODE, value: "TRUE"}
            - {name: OVS_CNI_IMAGE}
            {{- range list "SRIOV_CNI" "SRIOV_INFINIBAND_CNI" "SRIOV_DEVICE_PLUGIN" "SRIOV_NETWORK_CONFIG_DAEMON" "SRIOV_NETWORK_WEBHOOK" "NETWORK_RESOURCES_INJECTOR" }}
            - {name: {{ . }}_IMAGE, value: "$(THE_REGISTRY)/{{ lower . }}"}
            {{- end }}
            {{- range list "OPERATOR" "INJECTOR" }}
            - {name: ADMISSION_CONTROLLERS_CERTIFICATES_{{ . }}_SECRET_NAME, value: webhooks}
            - {name: ADMISSION_CONTROLLERS_CERTIFICATES_{{ . }}_CA_CRT, valueFrom: {secretKeyRef: {name: webhooks, key: ca.crt}}}
            {{- end }}
