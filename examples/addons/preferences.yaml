# Initial values. EnsureExists lets administrators change them in the cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: preferences
  namespace: intranet
  labels:
    addonmanager.kubernetes.io/mode: EnsureExists
data:
  language: en
  resultsPerPage: "20"
