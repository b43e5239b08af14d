# A network of InfiniBand virtual functions. The operator generates a NetworkAttachmentDefinition from it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sriovibnetworks.sriovnetwork.openshift.io
spec:
  group: sriovnetwork.openshift.io
  names:
    kind: SriovIBNetwork
    listKind: SriovIBNetworkList
    plural: sriovibnetworks
    singular: sriovibnetwork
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
                linkState:
                  type: string
                  enum: [auto, enable, disable]
                  description: State of the virtual function's link.
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
