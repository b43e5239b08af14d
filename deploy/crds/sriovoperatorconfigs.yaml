# Configures the SR-IOV operator's components. Only the object named `default` in the operator's namespace is used.
# This CRD accepts everything that the upstream CRD accepts, and adds status fields.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sriovoperatorconfigs.sriovnetwork.openshift.io
spec:
  group: sriovnetwork.openshift.io
  names:
    kind: SriovOperatorConfig
    listKind: SriovOperatorConfigList
    plural: sriovoperatorconfigs
    singular: sriovoperatorconfig
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Injector
          type: string
          jsonPath: .status.injector
        - name: Webhook
          type: string
          jsonPath: .status.operatorWebhook
        - name: Mode
          type: string
          priority: 1
          jsonPath: .spec.configurationMode
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: Configures the components of the SR-IOV operator. Only the object named default in the operator's namespace takes effect.
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              properties:
                configDaemonEnvVars:
                  type: object
                  additionalProperties:
                    type: string
                  description: More environment variables for the config daemon.
                configDaemonNodeSelector:
                  type: object
                  additionalProperties:
                    type: string
                  description: Nodes of the config daemon, the device plugin and the metrics exporter. Empty or absent, Linux nodes with the worker label (the device plugin, nodes that have devices).
                enableInjector:
                  type: boolean
                  description: Run the network resources injector.
                enableOperatorWebhook:
                  type: boolean
                  description: Run the admission webhook of the operator's own resources.
                logLevel:
                  type: integer
                  minimum: 0
                  maximum: 2
                  description: How much the operator and its daemons log.
                disableDrain:
                  type: boolean
                  description: Configure nodes without draining them first. Read by the config daemon.
                enableOvsOffload:
                  type: boolean
                  description: Has no effect.
                configurationMode:
                  type: string
                  enum: [daemon, systemd]
                  description: Whether the daemon configures devices itself (the default) or by systemd units at boot.
                useCDI:
                  type: boolean
                  description: Hand devices to containers by the Container Device Interface.
                disablePlugins:
                  type: array
                  description: Vendor plug-ins that the config daemon leaves out.
                  items:
                    type: string
                    enum: [mellanox]
                featureGates:
                  type: object
                  additionalProperties:
                    type: boolean
                  description: Switches by name. parallelNicConfig, resourceInjectorMatchCondition, metricsExporter, manageSoftwareBridges and mellanoxFirmwareReset are known; others are kept.
            status:
              type: object
              properties:
                injector:
                  type: string
                  description: Enabled or Disabled.
                operatorWebhook:
                  type: string
                  description: Enabled or Disabled.
                observedGeneration:
                  type: integer
                  format: int64
                  description: Generation of the spec that this status is about.
                components:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, enabled, objects, ready]
                    properties:
                      name:
                        type: string
                      enabled:
                        type: boolean
                      objects:
                        type: integer
                        description: Objects of the component; if it is disabled, the objects that must not exist.
                      ready:
                        type: boolean
                        description: Every object is in sync, and the Pods are available.
                      message:
                        type: string
                        description: Why it is not ready.
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, lastTransitionTime, reason, message]
                    properties:
                      type:
                        type: string
                        maxLength: 316
                      status:
                        type: string
                        enum: ["True", "False", Unknown]
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                      lastTransitionTime:
                        type: string
                        format: date-time
                      reason:
                        type: string
                        minLength: 1
                        maxLength: 1024
                      message:
                        type: string
                        maxLength: 32768
