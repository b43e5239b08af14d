apiVersion: apps/v1
kind: {{ .Values.kind }}
metadata:
  name: {{ .Release.Name }}
spec:
  {{- with .Values.spec }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    matchLabels: {app: {{ .Release.Name }}}
  template:
    metadata:
      labels: {app: {{ .Release.Name }}}
    spec:
      {{- if eq .Values.kind "DaemonSet" }}
      tolerations: [{operator: Exists}]
      {{- else }}
      nodeName: node-1
      {{- end }}
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: registry.example/busybox:{{ .Values.tag }}
          imagePullPolicy: Never
          args: [sh, -c, {{ .Values.script | quote }}]
          terminationMessagePolicy: FallbackToLogsOnError
