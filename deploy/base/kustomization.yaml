# Keelson in the cluster. Except for the namespace, which Helm creates itself, the same objects as charts/keelson with its defaults.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - quota.yaml
  - rbac.yaml
  - lease.yaml
  - deployment.yaml
  - service.yaml
