# Two systemd units configure the virtual functions at boot: one before the network starts, and one after it is up.
apiVersion: machineconfiguration.openshift.io/v1
kind: MachineConfig
metadata:
  name: sriov-config-service
  labels:
    machineconfiguration.openshift.io/role: worker
spec:
  config:
    ignition:
      version: 3.2.0
    systemd:
      units:
        - name: sriov-config.service
          enabled: true
          contents: |
            [Unit]
            Description=SR-IOV virtual functions, before the network
            DefaultDependencies=no
            # The first boot only brings the machine up to its configuration.
            ConditionPathExists=!/etc/ignition-machine-config-encapsulated.json
            After=network-pre.target systemd-udev-settle.service systemd-sysusers.service
            Before=network.target NetworkManager.service systemd-networkd.service ovs-vswitchd.service ovsdb-server.service

            [Service]
            Type=oneshot
            ExecStart=/var/lib/sriov/sriov-network-config-daemon service --phase pre
            StandardOutput=journal+console

            [Install]
            WantedBy=multi-user.target
        - name: sriov-config-post-network.service
          enabled: true
          contents: |
            [Unit]
            Description=SR-IOV virtual functions, after the network
            ConditionPathExists=!/etc/ignition-machine-config-encapsulated.json
            After=systemd-networkd-wait-online.service NetworkManager-wait-online.service openvswitch.service
            Before=kubelet.service

            [Service]
            Type=oneshot
            ExecStart=/var/lib/sriov/sriov-network-config-daemon service --phase post
            StandardOutput=journal+console

            [Install]
            WantedBy=multi-user.target
