# Installs the whole SR-IOV operator. Run `kubectl apply -f deploy/crds` first. These are the objects that
# charts/keelson-sriov renders with its default values, plus the Namespace, which Helm creates itself.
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
