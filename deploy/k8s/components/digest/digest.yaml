# Runs `hansard worker digest`. One replica is enough.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hansard-digest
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
      app.kubernetes.io/part-of: digest
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hansard
        app.kubernetes.io/component: worker
        app.kubernetes.io/part-of: digest
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7402"
    spec:
      serviceAccountName: hansard-digest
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
        - name: digest
          image: hansard
          imagePullPolicy: IfNotPresent
          args: [worker, digest]
          envFrom:
            - configMapRef:
                name: hansard-digest
          env:
            - name: HANSARD_SMTP_PASSWORD
              valueFrom:
                secretKeyRef: {name: hansard-digest-keys, key: HANSARD_SMTP_PASSWORD, optional: true}
            - name: HANSARD_METRICS_LISTEN
              value: 0.0.0.0:7402
            - name: HANSARD_TLS_CERT
              value: /etc/hansard/tls/tls.crt
            - name: HANSARD_TLS_KEY
              value: /etc/hansard/tls/tls.key
            - name: HANSARD_TLS_CA
              value: /etc/hansard/tls/ca.crt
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
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 512Mi}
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
  name: hansard-digest
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
automountServiceAccountToken: false
---
# Allows connections to the nodes and the mail server.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-digest
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: digest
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
        - namespaceSelector: {}
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [169.254.0.0/16]
      ports:
        - {protocol: TCP, port: 25}
        - {protocol: TCP, port: 465}
        - {protocol: TCP, port: 587}
        - {protocol: TCP, port: 2525}
---
# Allows the nodes to accept connections from this worker.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-node-from-digest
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
              app.kubernetes.io/part-of: digest
      ports:
        - {protocol: TCP, port: rpc}
