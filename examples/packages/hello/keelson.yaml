# A chart as an add-on. See docs/guides/packages.md.
apiVersion: keelson.dev/v1alpha1
kind: Addon
metadata:
  name: hello
  namespace: hello
spec:
  chart: chart
  values:
    replicas: 2
  # The chart has no value for this field.
  patches:
    - target: { kind: Deployment }
      patch: |
        - {op: add, path: /spec/template/spec/priorityClassName, value: system-cluster-critical}
