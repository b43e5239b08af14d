apiVersion: batch/v1
kind: Job
metadata:
  name: dns-hook-{{ .Values.generation }}
  annotations: { helm.sh/hook: "pre-install,pre-upgrade" }
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - { name: version, image: "registry.example/coredns:v1", args: [-version] }
