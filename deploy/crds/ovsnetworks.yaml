# A network of Open vSwitch bridge ports. The operator generates a NetworkAttachmentDefinition from it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ovsnetworks.sriovnetwork.openshift.io
spec:
  group: sriovnetwork.openshift.io
  names:
    kind: OVSNetwork
    listKind: OVSNetworkList
    plural: ovsnetworks
    singular: ovsnetwork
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
        - name: Bridge
          type: string
          jsonPath: .spec.bridge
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
                bridge:
                  type: string
                  description: By default the CNI plug-in finds it by the virtual function's uplink.
                interfaceType:
                  type: string
                vlan:
                  type: integer
                  minimum: 0
                  maximum: 4095
                mtu:
                  type: integer
                trunk:
                  type: array
                  description: Allowed VLAN IDs and ranges.
                  items:
                    type: object
                    properties:
                      id:
                        type: integer
                        minimum: 0
                        maximum: 4095
                      minID:
                        type: integer
                        minimum: 0
                        maximum: 4095
                      maxID:
                        type: integer
                        minimum: 0
                        maximum: 4095
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
