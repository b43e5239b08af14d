# Allows privileged Pods, because the config daemon and the device plugin are privileged.
apiVersion: v1
kind: Namespace
metadata:
  name: sriov-network-operator
  labels:
    pod-security.kubernetes.io/enforce: privileged
