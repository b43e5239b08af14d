# Keelson stores the render, so only an upgrade or `keelson refresh` generates a new token.
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
data:
  token: {{ randAlphaNum 24 | b64enc }}
