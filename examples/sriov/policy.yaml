# Eight virtual functions on every port of the workers' Intel XXV710 NICs, as the resource openshift.io/intel_netdevice.
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata:
  name: intel-workers
  namespace: sriov-network-operator
spec:
  resourceName: intel_netdevice
  nodeSelector:
    node-role.kubernetes.io/worker: ""
  priority: 50
  numVfs: 8
  nicSelector:
    vendor: "8086"
    deviceID: 158b
  deviceType: netdevice
