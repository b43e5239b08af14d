# Upgrades an installation whose Deployment is in kube-system in place, where its add-on ConfigMap is.
# Applying ../base would create a second Deployment in keelson-system. New installations use ../base.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
# Not `namespace:`, which would rename the Namespace too: `kubectl delete -k` would then try to delete kube-system.
patches:
  - target: { kind: "(Deployment|PodDisruptionBudget|ResourceQuota|Service|ServiceAccount)" }
    patch: '[{"op": "replace", "path": "/metadata/namespace", "value": "kube-system"}]'
  - target: { kind: ClusterRoleBinding }
    patch: '[{"op": "replace", "path": "/subjects/0/namespace", "value": "kube-system"}]'
