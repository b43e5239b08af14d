# A patch for the upstream operator's Deployment, so that Keelson's config controller can run alongside it. An empty
# volume hides the templates of upstream's config controller, which then renders and writes nothing. Upstream's other
# controllers keep running.
#
# kubectl -n sriov-network-operator patch deployment sriov-network-operator --patch-file
#   deploy/sriov/beside-the-original.yaml
#
# The container has the same name as the Deployment. If Helm prefixed both with the release name, change the name below.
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
