{{/* Rejects unknown keys: a misspelt verifyKeys would silently disable signature verification. */}}
{{- define "keelson.checkDelivery" -}}
{{- $artifact := .Values.artifact | default dict -}}
{{- range $key, $_ := omit $artifact "reference" "verifyKeys" "pullSecret" "ca" "plainHttp" -}}
{{- fail (printf "unknown value artifact.%s: use reference, verifyKeys, pullSecret, ca or plainHttp" $key) -}}
{{- end -}}
{{- if and $artifact.reference (not (hasPrefix "oci://" $artifact.reference)) -}}
{{- fail "artifact.reference must start with oci://" -}}
{{- end -}}
{{- if and $artifact.reference .Values.addons -}}
{{- fail "artifact.reference and addons are both set: remove one of them" -}}
{{- end -}}
{{- if and $artifact.verifyKeys (not $artifact.reference) -}}
{{- fail "artifact.verifyKeys needs artifact.reference" -}}
{{- end -}}
{{- if and $artifact.verifyKeys (not (contains "PUBLIC KEY-----" (toString $artifact.verifyKeys) | and (kindIs "string" $artifact.verifyKeys))) -}}
{{- fail "artifact.verifyKeys must be the text of public keys: use --set-file artifact.verifyKeys=cosign.pub" -}}
{{- end -}}
{{- end -}}
