# A patch for Keelson's Deployment during the migration from the upstream operator. Keelson then renders upstream's
# templates, so no DaemonSet changes and nothing restarts on the nodes. Set the image below to the one that the upstream
# operator runs.
#
#   kubectl -n sriov-network-operator patch deployment keelson-sriov --patch-file deploy/sriov/original-templates.yaml
spec:
  template:
    spec:
      initContainers:
        - name: original-templates
          image: registry.example/sriov-network-operator:1.6
          command: [cp, -r, /bindata/manifests/., /manifests]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: manifests
              mountPath: /manifests
      containers:
        - name: keelson
          env:
            - name: KEELSON_SRIOV_MANIFESTS
              value: /manifests
          volumeMounts:
            - name: manifests
              mountPath: /manifests
              readOnly: true
      volumes:
        - name: manifests
          emptyDir: {}
