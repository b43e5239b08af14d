{{- $artifact := .Values.artifact | default dict }}
{{- $git := .Values.git | default dict }}
{{- if or $artifact.verifyKeys $artifact.ca $git.verifyKeys $git.ca }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "keelson.name" . }}-trust
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "keelson.labels" . | nindent 4 }}
data:
  {{- with $artifact.verifyKeys }}
  cosign.pub: {{ . | quote }}
  {{- end }}
  {{- with $git.verifyKeys }}
  git-signers: {{ . | quote }}
  {{- end }}
  {{- with $git.ca }}
  git-ca.crt: {{ . | quote }}
  {{- end }}
  {{- with $artifact.ca }}
  ca.crt: {{ . | quote }}
  {{- end }}
{{- end }}
