# Runs `hansard worker scan` with clamd and freshclam. One replica is enough, because an outage only delays new files.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hansard-scan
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
      app.kubernetes.io/part-of: scan
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hansard
        app.kubernetes.io/component: worker
        app.kubernetes.io/part-of: scan
      annotations:
        kubectl.kubernetes.io/default-container: scan
        prometheus.io/scrape: "true"
        prometheus.io/port: "7402"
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
      initContainers:
        # clamd does not start without signatures.
        - name: first-signatures
          image: clamav/clamav:1.4
          command: [freshclam, --config-file=/etc/clamd/freshclam.conf]
          resources: &little
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 1Gi}
          securityContext: &rights
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts: &clamd
            - {name: clamd, mountPath: /etc/clamd, readOnly: true}
            - {name: signatures, mountPath: /var/lib/clamav}
            - {name: socket, mountPath: /run/clamav}
            - {name: scratch, mountPath: /tmp}
      containers:
        - name: scan
          image: hansard
          imagePullPolicy: IfNotPresent
          args: [worker, scan]
          envFrom:
            - configMapRef:
                name: hansard-scan
          env:
            - name: HANSARD_SCANNER
              value: /run/clamav/clamd.ctl
            - name: HANSARD_METRICS_LISTEN
              value: 0.0.0.0:7402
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
          ports:
            - {name: health, containerPort: 7402, protocol: TCP}
          startupProbe:
            grpc: {port: 7402, service: startup}
            periodSeconds: 5
            failureThreshold: 60
          livenessProbe:
            grpc: {port: 7402, service: liveness}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            grpc: {port: 7402, service: readiness}
            periodSeconds: 10
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 512Mi}
          securityContext: *rights
          volumeMounts:
            - {name: tls, mountPath: /etc/hansard/tls, readOnly: true}
            - {name: socket, mountPath: /run/clamav}
        - name: clamd
          image: clamav/clamav:1.4
          command: [clamd, --config-file=/etc/clamd/clamd.conf]
          # clamd keeps all signatures in memory.
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 4Gi}
          securityContext: *rights
          volumeMounts: *clamd
        - name: freshclam
          image: clamav/clamav:1.4
          command: [freshclam, --daemon, --foreground, --checks=12, --config-file=/etc/clamd/freshclam.conf]
          resources: *little
          securityContext: *rights
          volumeMounts: *clamd
      volumes:
        - name: tls
          secret:
            secretName: hansard-worker-tls
            defaultMode: 0440
        - name: clamd
          configMap:
            name: hansard-clamd
        - name: signatures
          emptyDir: {}
        - name: socket
          emptyDir: {}
        # Temporary storage for files during a scan.
        - name: scratch
          emptyDir: {}
---
# These limits suit the default maximum file size of 256 MiB. For larger files, the worker logs which ones to raise.
apiVersion: v1
kind: ConfigMap
metadata:
  name: hansard-clamd
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
data:
  clamd.conf: |
    Foreground yes
    LocalSocket /run/clamav/clamd.ctl
    FixStaleSocket yes
    DatabaseDirectory /var/lib/clamav
    ConcurrentDatabaseReload no
    StreamMaxLength 300M
    MaxFileSize 300M
    MaxScanSize 1000M
    AlertExceedsMax yes
    AlertEncrypted yes
  freshclam.conf: |
    DatabaseDirectory /var/lib/clamav
    DatabaseMirror database.clamav.net
    NotifyClamd /etc/clamd/clamd.conf
---
# Allows connections to the nodes, the file store and the signature mirrors.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-scan
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: scan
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
# Allows the nodes to accept connections from this worker.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-node-from-scan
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
              app.kubernetes.io/part-of: scan
      ports:
        - {protocol: TCP, port: rpc}
