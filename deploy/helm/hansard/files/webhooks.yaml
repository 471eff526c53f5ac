apiVersion: v1
kind: ConfigMap
metadata:
  name: hansard-webhooks
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
data:
  # The URL that users open in their browsers. Receivers and the worker post answers there.
  HANSARD_PUBLIC_URL: https://hansard.example.com
  # The worker discovers the other nodes through any ready node.
  HANSARD_NODES: hansard-node-ready:7400
---
# Runs `hansard worker webhooks`. One replica is enough, and more are safe.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hansard-webhooks
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  replicas: 1
  strategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: worker
      app.kubernetes.io/part-of: webhooks
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hansard
        app.kubernetes.io/component: worker
        app.kubernetes.io/part-of: webhooks
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7402"
    spec:
      serviceAccountName: hansard-webhooks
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
        - name: webhooks
          image: hansard
          imagePullPolicy: IfNotPresent
          args: [worker, webhooks]
          envFrom:
            - configMapRef:
                name: hansard-webhooks
          env:
            - name: HANSARD_PROXY
              valueFrom:
                secretKeyRef: {name: hansard-webhooks-keys, key: HANSARD_PROXY, optional: true}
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
            - {name: keys, mountPath: /etc/hansard/webhooks, readOnly: true}
      volumes:
        - name: tls
          secret:
            secretName: hansard-worker-tls
            defaultMode: 0440
        - name: keys
          secret:
            secretName: hansard-webhooks-keys
            optional: true
            defaultMode: 0440
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hansard-webhooks
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
automountServiceAccountToken: false
---
# Allows connections to the nodes and routers, and to receivers or a proxy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-webhooks
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: webhooks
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
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: router
      ports:
        - {protocol: TCP, port: ws}
    - to:
        - namespaceSelector: {}
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [169.254.0.0/16]
      ports:
        - {protocol: TCP, port: 443}
        - {protocol: TCP, port: 3128}
        - {protocol: TCP, port: 8080}
        - {protocol: TCP, port: 8443}
---
# Allows the nodes to accept connections from this worker.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-node-from-webhooks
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
              app.kubernetes.io/part-of: webhooks
      ports:
        - {protocol: TCP, port: rpc}
