# What a cluster has before the SR-IOV operator comes: a namespace, what config daemons run as (with their rights:
# deploy/sriov/config-daemon.yaml), the list of supported cards (in full: deploy/sriov/supported-nic-ids.yaml), and the kind
# that Multus brings. Here for the sandbox, where there is nothing of it.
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
