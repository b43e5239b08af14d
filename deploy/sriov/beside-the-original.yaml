# For the upstream operator's Deployment, so that Keelson's config controller can run beside it: an empty folder hides
# the templates of upstream's own config controller, which then renders and writes nothing. Its other controllers keep running.
#
#   kubectl -n sriov-network-operator patch deployment sriov-network-operator --patch-file deploy/sriov/beside-the-original.yaml
#
# The container has the Deployment's name; with Helm both may have the release's name before it: change it below.
spec:
  template:
    spec:
      containers:
        - name: sriov-network-operator
          volumeMounts:
            - name: no-templates
              mountPath: /bindata/manifests/webhook
            - name: no-templates
              mountPath: /bindata/manifests/operator-webhook
            - name: no-templates
              mountPath: /bindata/manifests/daemon
            - name: no-templates
              mountPath: /bindata/manifests/plugins
            - name: no-templates
              mountPath: /bindata/manifests/metrics-exporter
            - name: no-templates
              mountPath: /bindata/manifests/sriov-config-service/openshift
      volumes:
        - name: no-templates
          emptyDir: {}
