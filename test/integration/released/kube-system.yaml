# The objects that release 0.1.0 installed in kube-system, with kustomize or Helm. Do not edit.
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
  name: keelson
  namespace: kube-system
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
    namespace: kube-system
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/name: keelson
    app.kubernetes.io/part-of: keelson
  name: keelson
  namespace: kube-system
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
          image: registry.example/keelson:v0.1.0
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
            periodSeconds: 10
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
        - configMap:
            name: keelson-addons
            optional: true
          name: addons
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
  namespace: kube-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: keelson
