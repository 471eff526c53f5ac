# Runs `hansard worker search`. The worker connects to the nodes, and receives queries over those connections.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hansard-search
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  replicas: 1
  # Two pods must not use the index directory at the same time.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: worker
      app.kubernetes.io/part-of: search
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hansard
        app.kubernetes.io/component: worker
        app.kubernetes.io/part-of: search
    spec:
      serviceAccountName: hansard-search
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: search
          image: hansard
          imagePullPolicy: IfNotPresent
          args: [worker, search, --folder=/var/lib/hansard/search]
          env:
            # The worker discovers the other nodes through any ready node.
            - name: HANSARD_NODES
              value: hansard-node-ready:7400
            - name: HANSARD_TLS_CERT
              value: /etc/hansard/tls/tls.crt
            - name: HANSARD_TLS_KEY
              value: /etc/hansard/tls/tls.key
            - name: HANSARD_TLS_CA
              value: /etc/hansard/tls/ca.crt
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: index, mountPath: /var/lib/hansard}
            - {name: tls, mountPath: /etc/hansard/tls, readOnly: true}
      volumes:
        - name: index
          persistentVolumeClaim:
            claimName: hansard-search
        - name: tls
          secret:
            secretName: hansard-worker-tls
            defaultMode: 0440
---
# Needs about a quarter of the audit log's size. Anyone who can read this volume can reconstruct most messages. See
# docs/operate/search.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: hansard-search
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 50Gi
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hansard-search
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
automountServiceAccountToken: false
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-search
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: search
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: node
      ports:
        - {protocol: TCP, port: 7400}
---
# Allows the nodes to accept connections from this worker.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-node-from-search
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
              app.kubernetes.io/part-of: search
      ports:
        - {protocol: TCP, port: rpc}
