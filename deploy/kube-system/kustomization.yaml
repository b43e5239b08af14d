# Upgrades an existing installation in kube-system. The Deployment stays in that namespace, next to its add-on ConfigMap.
# Applying ../base instead would create a second Deployment in keelson-system. New installations use ../base.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
# Move the objects with patches. Kustomize's `namespace:` field would also rename the Namespace object, and `kubectl delete
# -k` would then try to delete kube-system.
patches:
  - target: { kind: "(Deployment|PodDisruptionBudget|ResourceQuota|Service|ServiceAccount)" }
    patch: '[{"op": "replace", "path": "/metadata/namespace", "value": "kube-system"}]'
  - target: { kind: ClusterRoleBinding }
    patch: '[{"op": "replace", "path": "/subjects/0/namespace", "value": "kube-system"}]'
