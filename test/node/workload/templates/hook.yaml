{{- with .Values.hook }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-hook
  annotations:
    helm.sh/hook: pre-upgrade
spec:
  backoffLimit: 1
  template:
    spec:
      nodeName: node-1
      # With this restart policy, the Job controller deletes the Pod when the Job fails.
      restartPolicy: OnFailure
      containers:
        - name: hook
          image: registry.example/busybox:{{ $.Values.tag }}
          imagePullPolicy: Never
          args: [sh, -c, {{ . | quote }}]
{{- end }}
