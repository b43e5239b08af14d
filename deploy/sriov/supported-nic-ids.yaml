# The NICs that policies may select, by PCI ids: vendor, physical function, virtual function. The config daemon and
# the admission webhook do not start without this ConfigMap. Add a line for any other NIC. If the upstream operator is
# installed, this ConfigMap already exists.
apiVersion: v1
kind: ConfigMap
metadata:
  name: supported-nic-ids
  namespace: sriov-network-operator
  labels:
    app.kubernetes.io/part-of: keelson
data:
  broadcom-bcm57414: "14e4 16d7 16dc"
  broadcom-bcm57508: "14e4 1750 1806"
  intel-82576: "8086 10c9 10ca"
  intel-e810: "8086 1591 1889"
  intel-e810-qsfp: "8086 1592 1889"
  intel-e810-sfp: "8086 1593 1889"
  intel-e810-xxv-backplane: "8086 1599 1889"
  intel-e810-xxv-sfp: "8086 159b 1889"
  intel-e823c: "8086 188a 1889"
  intel-e823l-backplane: "8086 124c 1889"
  intel-e823l-sfp: "8086 124d 1889"
  intel-e825c-backplane: "8086 579c 1889"
  intel-e825c-qsfp: "8086 579d 1889"
  intel-e825c-sfp: "8086 579e 1889"
  intel-e830-qsfp: "8086 12d2 1889"
  intel-e830-sfp: "8086 12d3 1889"
  intel-x550: "8086 1563 1565"
  intel-x710-backplane: "8086 1581 154c"
  intel-x710-base-t: "8086 15ff 154c"
  intel-x710-sfp: "8086 1572 154c"
  intel-x710-x557: "8086 1589 154c"
  intel-xl710-qsfp: "8086 1583 154c"
  intel-xxv710: "8086 158a 154c"
  intel-xxv710-n3000: "8086 0d58 154c"
  intel-xxv710-sfp28: "8086 158b 154c"
  marvell-octeon-10-cn10xxx: "177d b900 b903"
  marvell-octeon-fusion-cnf105xx: "177d ba00 ba03"
  marvell-octeon-fusion-cnf95xx: "177d b600 b603"
  marvell-octeon-tx2-cn96xx: "177d b200 b203"
  marvell-octeon-tx2-cn98xx: "177d b100 b103"
  nvidia-bluefield-2: "15b3 a2d6 101e"
  nvidia-bluefield-3: "15b3 a2dc 101e"
  nvidia-connectx-4: "15b3 1013 1014"
  nvidia-connectx-4-lx: "15b3 1015 1016"
  nvidia-connectx-5: "15b3 1017 1018"
  nvidia-connectx-5-ex: "15b3 1019 101a"
  nvidia-connectx-6: "15b3 101b 101c"
  nvidia-connectx-6-dx: "15b3 101d 101e"
  nvidia-connectx-6-lx: "15b3 101f 101e"
  nvidia-connectx-7: "15b3 1021 101e"
  nvidia-connectx-8: "15b3 1023 101e"
  qlogic-ql45000: "1077 1654 1664"
  virtio-1.0: "1af4 1041 1041"
  virtio-legacy: "1af4 1000 1000"
