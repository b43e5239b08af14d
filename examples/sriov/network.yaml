# Pods of the namespace default request one of the policy's virtual functions with the annotation
# `k8s.v1.cni.cncf.io/networks: fast`.
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetwork
metadata:
  name: fast
  namespace: sriov-network-operator
spec:
  resourceName: intel_netdevice
  networkNamespace: default
  vlan: 100
  ipam: |
    {"type": "host-local", "subnet": "10.56.217.0/24"}
