# The whole SR-IOV operator, after `kubectl apply -f deploy/crds`. Except for the namespace, which Helm creates
# itself, the same objects as charts/keelson-sriov with its defaults.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - rbac.yaml
  - config-daemon.yaml
  - supported-nic-ids.yaml
  - certificates.yaml
  - lease.yaml
  - deployment.yaml
  - service.yaml
