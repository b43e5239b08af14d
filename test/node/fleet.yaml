# An add-on whose Pods run on the simulated nodes. The test sets the number of replicas.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fleet
  namespace: default
  labels: { addonmanager.kubernetes.io/mode: Reconcile }
spec:
  replicas: 0
  selector: { matchLabels: { app: fleet } }
  template:
    metadata: { labels: { app: fleet } }
    spec:
      nodeSelector: { simulated: "true" }
      tolerations: [{ key: simulated, operator: Exists }]
      containers: [{ name: agent, image: registry.example/agent:v1 }]
