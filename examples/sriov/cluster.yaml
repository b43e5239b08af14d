# Prerequisites of the SR-IOV operator, for the sandbox: a namespace, the config daemon's ServiceAccount (its roles are in
# deploy/sriov/config-daemon.yaml), the supported NICs (full list: deploy/sriov/supported-nic-ids.yaml), and the
# NetworkAttachmentDefinition CRD, which Multus normally installs.
apiVersion: v1
kind: Namespace
metadata:
  name: sriov-network-operator
  labels:
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: sriov-network-config-daemon
  namespace: sriov-network-operator
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: supported-nic-ids
  namespace: sriov-network-operator
data:
  intel-xxv710-sfp28: "8086 158b 154c"
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: network-attachment-definitions.k8s.cni.cncf.io
spec:
  group: k8s.cni.cncf.io
  scope: Namespaced
  names:
    kind: NetworkAttachmentDefinition
    listKind: NetworkAttachmentDefinitionList
    plural: network-attachment-definitions
    singular: network-attachment-definition
    shortNames: [net-attach-def]
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                config:
                  type: string
