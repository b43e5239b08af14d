apiVersion: apps/v1
kind: Deployment
metadata:
  name: NAME
  namespace: kube-system
  labels: { addonmanager.kubernetes.io/mode: Reconcile }
spec:
  replicas: 2
  selector: { matchLabels: { app: dns } }
  template:
    metadata: { labels: { app: dns } }
    spec:
      hostNetwork: false
      nodeSelector: { kubernetes.io/os: linux }
      tolerations: [{ key: CriticalAddonsOnly, operator: Exists }]
      volumes: [{ name: tmp, emptyDir: {} }]
      containers:
        - name: dns
          image: dns:1
          resources: { limits: { cpu: 0.5, memory: 1024Mi } }
          livenessProbe: { httpGet: { port: 8080 }, initialDelaySeconds: 0 }
          env:
            - { name: A, value: a }
            - { name: B, value: b }
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          ports:
            - { name: dns, containerPort: 53, protocol: UDP }
            - { name: dns-tcp, containerPort: 53, protocol: TCP }
            - { name: metrics, containerPort: 9153 }
