# A network of virtual functions. The operator generates the NetworkAttachmentDefinition that Pods refer to.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sriovnetworks.sriovnetwork.openshift.io
spec:
  group: sriovnetwork.openshift.io
  names:
    kind: SriovNetwork
    listKind: SriovNetworkList
    plural: sriovnetworks
    singular: sriovnetwork
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Resource
          type: string
          jsonPath: .spec.resourceName
        - name: Namespace
          type: string
          jsonPath: .spec.networkNamespace
        - name: VLAN
          type: integer
          jsonPath: .spec.vlan
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              required: [resourceName]
              properties:
                resourceName:
                  type: string
                  description: Name of the device plugin's resource, without the operator's prefix.
                networkNamespace:
                  type: string
                  description: Namespace of the NetworkAttachmentDefinition; by default the network's own namespace.
                capabilities:
                  type: string
                  description: Capabilities of the CNI plug-in, as a JSON object.
                ipam:
                  type: string
                  description: Configuration of the IPAM plug-in, as a JSON object.
                metaPlugins:
                  type: string
                  description: Plug-ins chained after the network's own, as JSON objects with commas between them.
                vlan:
                  type: integer
                  minimum: 0
                  maximum: 4096
                vlanQoS:
                  type: integer
                  minimum: 0
                  maximum: 7
                vlanProto:
                  type: string
                  enum: [802.1q, 802.1Q, 802.1ad, 802.1AD]
                spoofChk:
                  type: string
                  enum: ["on", "off"]
                trust:
                  type: string
                  enum: ["on", "off"]
                linkState:
                  type: string
                  enum: [auto, enable, disable]
                  description: State of the virtual function's link.
                minTxRate:
                  type: integer
                  minimum: 0
                  description: Mbps; 0 is no limit.
                maxTxRate:
                  type: integer
                  minimum: 0
                  description: Mbps; 0 is no limit.
                logLevel:
                  type: string
                  enum: [panic, error, warning, info, debug, ""]
                  default: info
                logFile:
                  type: string
                  description: Where the CNI plug-in logs on the host; by default to standard error.
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
