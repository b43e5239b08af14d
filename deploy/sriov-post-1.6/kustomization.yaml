# A variant of deploy/sriov in which Keelson behaves like upstream operator builds newer than 1.6. The images stay at 1.6.0:
# to use a newer config daemon, also patch SRIOV_NETWORK_CONFIG_DAEMON_IMAGE.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../sriov
patches:
  - target: { kind: Deployment }
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: SRIOV_COMPATIBILITY, value: post-1.6}
  - patch: |-
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: supported-nic-ids, namespace: sriov-network-operator}
      data:
        amazon-ena: "1d0f ec20 ec20"
        intel-e835cc-qsfp: "8086 1249 1889"
        intel-e835cc-sfp: "8086 124a 1889"
        nvidia-connectx-9: "15b3 1025 101e"
