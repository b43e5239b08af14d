# The operator's webhook rejects this policy, because no node has a matching NIC.
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata: { name: refused, namespace: sriov-network-operator }
spec:
  resourceName: refused
  nodeSelector: { kubernetes.io/os: linux }
  numVfs: 2
  nicSelector: { deviceID: "ffff", vendor: "ffff" }
