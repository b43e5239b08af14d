# The objects that release 0.1.0 installed in keelson-system, with kustomize or Helm. Do not edit.
apiVersion: v1
kind: Namespace
metadata:
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
  name: keelson-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
  name: keelson
  namespace: keelson-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
  name: keelson
rules:
  - apiGroups:
      - "*"
    resources:
      - "*"
    verbs:
      - "*"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
  name: keelson
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: keelson
subjects:
  - kind: ServiceAccount
    name: keelson
    namespace: keelson-system
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
  name: keelson
  namespace: keelson-system
spec:
  ports:
    - name: http
      port: 10270
      targetPort: http
  selector:
    app.kubernetes.io/name: keelson
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
  name: keelson
  namespace: keelson-system
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson
  template:
    metadata:
      labels:
        app.kubernetes.io/name: keelson
        app.kubernetes.io/part-of: keelson
    spec:
      containers:
        - args:
            - run
            - --leader-elect=lease
            - --addon-path=/etc/keelson/addons
            - --http-address=:10270
          image: localhost/keelson:v0.1.0
          imagePullPolicy: IfNotPresent
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /livez
              port: http
              scheme: HTTPS
            initialDelaySeconds: 10
            periodSeconds: 10
          name: keelson
          ports:
            - containerPort: 10270
              name: http
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              scheme: HTTPS
            periodSeconds: 2
          resources:
            requests:
              cpu: 5m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - mountPath: /etc/keelson/addons
              name: addons
              readOnly: true
            - mountPath: /var/lib/keelson
              name: state
      nodeSelector:
        kubernetes.io/os: linux
      priorityClassName: system-cluster-critical
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: keelson
      tolerations:
        - effect: NoSchedule
          key: node-role.kubernetes.io/control-plane
          operator: Exists
        - key: CriticalAddonsOnly
          operator: Exists
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: keelson
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - name: addons
          projected:
            sources:
              - configMap:
                  name: keelson-addons
                  optional: true
              - configMap:
                  name: keelson-addons-2
                  optional: true
              - configMap:
                  name: keelson-addons-3
                  optional: true
              - configMap:
                  name: keelson-addons-4
                  optional: true
              - configMap:
                  name: keelson-addons-5
                  optional: true
              - configMap:
                  name: keelson-addons-6
                  optional: true
              - configMap:
                  name: keelson-addons-7
                  optional: true
              - configMap:
                  name: keelson-addons-8
                  optional: true
        - emptyDir: {}
          name: state
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
  name: keelson
  namespace: keelson-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
  name: keelson-addon
  namespace: kube-system
