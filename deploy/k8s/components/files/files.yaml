# Runs `hansard worker files`, which deletes unsent uploads and the files of erased messages. One replica is enough.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hansard-files
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: worker
      app.kubernetes.io/part-of: files
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hansard
        app.kubernetes.io/component: worker
        app.kubernetes.io/part-of: files
    spec:
      serviceAccountName: hansard-scan
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: files
          image: hansard
          imagePullPolicy: IfNotPresent
          args: [worker, files, --scan=none]
          envFrom:
            - configMapRef:
                name: hansard-scan
          env:
            - name: HANSARD_TLS_CERT
              value: /etc/hansard/tls/tls.crt
            - name: HANSARD_TLS_KEY
              value: /etc/hansard/tls/tls.key
            - name: HANSARD_TLS_CA
              value: /etc/hansard/tls/ca.crt
            - name: AWS_ACCESS_KEY_ID
              valueFrom:
                secretKeyRef: {name: hansard-files-keys, key: AWS_ACCESS_KEY_ID, optional: true}
            - name: AWS_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef: {name: hansard-files-keys, key: AWS_SECRET_ACCESS_KEY, optional: true}
          resources:
            requests: {cpu: 50m, memory: 32Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: tls, mountPath: /etc/hansard/tls, readOnly: true}
      volumes:
        - name: tls
          secret:
            secretName: hansard-worker-tls
            defaultMode: 0440
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hansard-scan
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
automountServiceAccountToken: false
---
# Allows connections to the nodes and the file store.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-files
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: files
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: node
      ports:
        - {protocol: TCP, port: 7400}
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [169.254.169.254/32]
      ports:
        - {protocol: TCP, port: 443}
---
# Allows routers to reach the file store for uploads and downloads.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-router-to-files
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: router
  policyTypes: [Egress]
  egress:
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [169.254.169.254/32]
      ports:
        - {protocol: TCP, port: 443}
---
# Allows the nodes to accept connections from this worker.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-node-from-files
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: node
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/part-of: files
      ports:
        - {protocol: TCP, port: rpc}
