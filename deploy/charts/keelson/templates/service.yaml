{{- if and .Values.service (not .Values.hostNetwork) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "keelson.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
spec:
  selector:
    app.kubernetes.io/name: {{ include "keelson.name" . }}
  ports:
    - name: http
      port: 10270
      targetPort: http
{{- end }}
