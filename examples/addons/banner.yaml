# The banner on every intranet page. To change the text, edit this file.
apiVersion: v1
kind: ConfigMap
metadata:
  name: banner
  namespace: intranet
  labels:
    addonmanager.kubernetes.io/mode: Reconcile
data:
  text: Welcome aboard
  colour: navy
