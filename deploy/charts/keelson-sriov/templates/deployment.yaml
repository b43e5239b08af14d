apiVersion: apps/v1
kind: Deployment
metadata:
  name: keelson-sriov
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: keelson-sriov
    app.kubernetes.io/part-of: keelson
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson-sriov
  template:
    metadata:
      labels:
        app.kubernetes.io/name: keelson-sriov
        app.kubernetes.io/part-of: keelson
    spec:
      serviceAccountName: keelson-sriov
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      priorityClassName: system-cluster-critical
      nodeSelector:
        {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations:
        {{- toYaml .Values.tolerations | nindent 8 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      {{- with .Values.originalImage }}
      initContainers:
        - name: original-templates
          image: {{ quote . }}
          command: [cp, -r, /bindata/manifests/., /manifests]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: manifests
              mountPath: /manifests
      {{- end }}
      containers:
        - name: keelson
          image: {{ include "keelson.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - run
            - --controllers=sriov
            - --http-address=:10270
            {{- if .Values.originalImage }}
            - --manifests=/manifests
            {{- end }}
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            {{- $extra := dict }}
            {{- range .Values.extraEnv }}{{ $_ := set $extra .name true }}{{ end }}
            {{- range $name, $value := .Values.environment }}
            {{- if not (or (kindIs "invalid" $value) (hasKey $extra $name)) }}
            - name: {{ $name }}
              value: {{ tpl (toString $value) $ | quote }}
            {{- end }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
            {{- if eq .Values.certificates "self-made" }}
            - name: ADMISSION_CONTROLLERS_CERTIFICATES_INJECTOR_CA_CRT
              valueFrom:
                secretKeyRef: {name: network-resources-injector-cert, key: bundle}
            - name: ADMISSION_CONTROLLERS_CERTIFICATES_OPERATOR_CA_CRT
              valueFrom:
                secretKeyRef: {name: operator-webhook-cert, key: bundle}
            {{- end }}
          {{- with .Values.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: http
              containerPort: 10270
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          {{- if .Values.originalImage }}
          volumeMounts:
            - name: manifests
              mountPath: /manifests
              readOnly: true
          {{- end }}
          # Lets `kubectl describe` show why the container failed to start.
          terminationMessagePolicy: FallbackToLogsOnError
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: HTTPS}
            initialDelaySeconds: 10
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTPS}
            periodSeconds: 2
      {{- if .Values.originalImage }}
      volumes:
        - name: manifests
          emptyDir: {}
      {{- end }}
