apiVersion: v1
kind: ServiceAccount
metadata:
  name: web
  namespace: intranet
  labels:
    addonmanager.kubernetes.io/mode: Reconcile
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: intranet
  labels:
    addonmanager.kubernetes.io/mode: Reconcile
    app.kubernetes.io/name: web
spec:
  # `replicas` is omitted, so that Keelson does not revert scaling.
  selector:
    matchLabels:
      app.kubernetes.io/name: web
  template:
    metadata:
      labels:
        app.kubernetes.io/name: web
    spec:
      serviceAccountName: web
      containers:
        - name: web
          image: nginx:1.29-alpine
          ports:
            - name: http
              containerPort: 80
          resources:
            requests:
              cpu: 10m
              memory: 16Mi
            limits:
              memory: 64Mi
          volumeMounts:
            - name: banner
              mountPath: /usr/share/nginx/html/banner
              readOnly: true
      volumes:
        - name: banner
          configMap:
            name: banner
            optional: true
---
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: intranet
  labels:
    addonmanager.kubernetes.io/mode: Reconcile
    app.kubernetes.io/name: web
spec:
  selector:
    app.kubernetes.io/name: web
  ports:
    - name: http
      port: 80
      targetPort: http
