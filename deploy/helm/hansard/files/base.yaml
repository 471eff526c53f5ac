apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
  name: hansard-node
  namespace: hansard
---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/name: hansard
  name: hansard-router
  namespace: hansard
---
apiVersion: v1
data:
  HANSARD_BOOTSTRAP_EXPECT: '3'
  HANSARD_SEEDS: hansard-node-0.hansard-node:7400,hansard-node-1.hansard-node:7400,hansard-node-2.hansard-node:7400
  HANSARD_SHARDS: '12'
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
  name: hansard-node
  namespace: hansard
---
apiVersion: v1
data:
  HANSARD_ADVERTISE_GRPC: https://hansard.example.com
  HANSARD_AUDIENCE: hansard
  HANSARD_ISSUER: https://login.example.com
  HANSARD_NODES: hansard-node-0.hansard-node:7400,hansard-node-1.hansard-node:7400,hansard-node-2.hansard-node:7400
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/name: hansard
  name: hansard-router
  namespace: hansard
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
  name: hansard-node
  namespace: hansard
spec:
  clusterIP: None
  ports:
  - name: rpc
    port: 7400
    targetPort: rpc
  - name: health
    port: 7401
    targetPort: health
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
  name: hansard-node-ready
  namespace: hansard
spec:
  ports:
  - name: rpc
    port: 7400
    targetPort: rpc
  selector:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/name: hansard
  name: hansard-router
  namespace: hansard
spec:
  ports:
  - appProtocol: grpc
    name: grpc
    port: 443
    targetPort: grpc
  - appProtocol: https
    name: ws
    port: 8443
    targetPort: ws
  selector:
    app.kubernetes.io/component: router
    app.kubernetes.io/name: hansard
---
apiVersion: scheduling.k8s.io/v1
description: Hansard nodes, which store the audit log.
kind: PriorityClass
metadata:
  labels:
    app.kubernetes.io/name: hansard
  name: hansard-node
value: 1000000
---
apiVersion: scheduling.k8s.io/v1
description: Hansard routers, which hold client connections.
kind: PriorityClass
metadata:
  labels:
    app.kubernetes.io/name: hansard
  name: hansard-router
value: 900000
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/name: hansard
  name: hansard-router
  namespace: hansard
spec:
  minReadySeconds: 10
  replicas: 2
  revisionHistoryLimit: 5
  selector:
    matchLabels:
      app.kubernetes.io/component: router
      app.kubernetes.io/name: hansard
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        kubectl.kubernetes.io/default-container: router
        prometheus.io/port: '7502'
        prometheus.io/scrape: 'true'
      labels:
        app.kubernetes.io/component: router
        app.kubernetes.io/name: hansard
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - router
        env:
        - name: HANSARD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: HANSARD_SITE
          value: main
        - name: HANSARD_GRPC_LISTEN
          value: 0.0.0.0:7500
        - name: HANSARD_WS_LISTEN
          value: 0.0.0.0:7501
        - name: HANSARD_METRICS_LISTEN
          value: 0.0.0.0:7502
        - name: HANSARD_JWKS
          value: /etc/hansard/jwks/jwks.json
        - name: HANSARD_TLS_CERT
          value: /etc/hansard/tls/tls.crt
        - name: HANSARD_TLS_KEY
          value: /etc/hansard/tls/tls.key
        - name: HANSARD_TLS_CA
          value: /etc/hansard/tls/ca.crt
        - name: HANSARD_CLIENT_TLS_CERT
          value: /etc/hansard/public/tls.crt
        - name: HANSARD_CLIENT_TLS_KEY
          value: /etc/hansard/public/tls.key
        - name: HANSARD_OIDC_CLIENT_SECRET
          valueFrom:
            secretKeyRef:
              key: HANSARD_OIDC_CLIENT_SECRET
              name: hansard-sign-in
              optional: true
        - name: HANSARD_LDAP_PASSWORD
          valueFrom:
            secretKeyRef:
              key: HANSARD_LDAP_PASSWORD
              name: hansard-sign-in
              optional: true
        - name: AWS_ACCESS_KEY_ID
          valueFrom:
            secretKeyRef:
              key: AWS_ACCESS_KEY_ID
              name: hansard-files-keys
              optional: true
        - name: AWS_SECRET_ACCESS_KEY
          valueFrom:
            secretKeyRef:
              key: AWS_SECRET_ACCESS_KEY
              name: hansard-files-keys
              optional: true
        envFrom:
        - configMapRef:
            name: hansard-router
        image: hansard:0.5.0
        imagePullPolicy: IfNotPresent
        lifecycle:
          preStop:
            sleep:
              seconds: 5
        livenessProbe:
          failureThreshold: 6
          grpc:
            port: 7502
            service: liveness
          periodSeconds: 10
          timeoutSeconds: 5
        name: router
        ports:
        - containerPort: 7500
          name: grpc
          protocol: TCP
        - containerPort: 7501
          name: ws
          protocol: TCP
        - containerPort: 7502
          name: health
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          grpc:
            port: 7502
            service: readiness
          periodSeconds: 5
          timeoutSeconds: 3
        resources:
          limits:
            memory: 2Gi
          requests:
            cpu: 500m
            memory: 512Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 30
          grpc:
            port: 7502
            service: startup
          periodSeconds: 2
        volumeMounts:
        - mountPath: /etc/hansard/tls
          name: tls
          readOnly: true
        - mountPath: /etc/hansard/public
          name: public
          readOnly: true
        - mountPath: /etc/hansard/jwks
          name: jwks
          readOnly: true
      enableServiceLinks: false
      priorityClassName: hansard-router
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: hansard-router
      terminationGracePeriodSeconds: 120
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: router
            app.kubernetes.io/name: hansard
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: router
            app.kubernetes.io/name: hansard
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - name: tls
        secret:
          defaultMode: 288
          secretName: hansard-router-tls
      - name: public
        secret:
          defaultMode: 288
          secretName: hansard-router-public
      - name: jwks
        secret:
          defaultMode: 288
          secretName: hansard-jwks
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
  name: hansard-node
  namespace: hansard
spec:
  minReadySeconds: 15
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  podManagementPolicy: Parallel
  replicas: 3
  revisionHistoryLimit: 5
  selector:
    matchLabels:
      app.kubernetes.io/component: node
      app.kubernetes.io/name: hansard
  serviceName: hansard-node
  template:
    metadata:
      annotations:
        kubectl.kubernetes.io/default-container: node
        prometheus.io/port: '7401'
        prometheus.io/scrape: 'true'
      labels:
        app.kubernetes.io/component: node
        app.kubernetes.io/name: hansard
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - node
        env:
        - name: HANSARD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: HANSARD_SITE
          value: main
        - name: HANSARD_LISTEN
          value: 0.0.0.0:7400
        - name: HANSARD_ADVERTISE
          value: $(HANSARD_NAME).hansard-node:7400
        - name: HANSARD_METRICS_LISTEN
          value: 0.0.0.0:7401
        - name: HANSARD_DATA
          value: /var/lib/hansard/data
        - name: HANSARD_TLS_CERT
          value: /etc/hansard/tls/tls.crt
        - name: HANSARD_TLS_KEY
          value: /etc/hansard/tls/tls.key
        - name: HANSARD_TLS_CA
          value: /etc/hansard/tls/ca.crt
        envFrom:
        - configMapRef:
            name: hansard-node
        image: hansard:0.5.0
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 6
          grpc:
            port: 7401
            service: liveness
          periodSeconds: 10
          timeoutSeconds: 5
        name: node
        ports:
        - containerPort: 7400
          name: rpc
          protocol: TCP
        - containerPort: 7401
          name: health
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          grpc:
            port: 7401
            service: readiness
          periodSeconds: 5
          timeoutSeconds: 3
        resources:
          limits:
            memory: 4Gi
          requests:
            cpu: '1'
            memory: 2Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 120
          grpc:
            port: 7401
            service: startup
          periodSeconds: 5
        volumeMounts:
        - mountPath: /var/lib/hansard
          name: data
        - mountPath: /etc/hansard/tls
          name: tls
          readOnly: true
      enableServiceLinks: false
      priorityClassName: hansard-node
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: hansard-node
      terminationGracePeriodSeconds: 120
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: node
            app.kubernetes.io/name: hansard
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: node
            app.kubernetes.io/name: hansard
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
      volumes:
      - name: tls
        secret:
          defaultMode: 288
          secretName: hansard-node-tls
  updateStrategy:
    type: RollingUpdate
  volumeClaimTemplates:
  - metadata:
      labels:
        app.kubernetes.io/component: node
        app.kubernetes.io/name: hansard
      name: data
    spec:
      accessModes:
      - ReadWriteOncePod
      resources:
        requests:
          storage: 50Gi
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
  name: hansard-node
  namespace: hansard
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: node
      app.kubernetes.io/name: hansard
  unhealthyPodEvictionPolicy: IfHealthyBudget
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/name: hansard
  name: hansard-router
  namespace: hansard
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: router
      app.kubernetes.io/name: hansard
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/name: hansard
  name: allow-dns
  namespace: hansard
spec:
  egress:
  - ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
    to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: kube-system
      podSelector:
        matchExpressions:
        - key: k8s-app
          operator: In
          values:
          - kube-dns
          - node-local-dns
    - ipBlock:
        cidr: 169.254.20.10/32
    - ipBlock:
        cidr: 169.254.169.254/32
    - ipBlock:
        cidr: 169.254.10.10/31
    - ipBlock:
        cidr: 10.0.0.0/8
    - ipBlock:
        cidr: 172.16.0.0/12
    - ipBlock:
        cidr: 192.168.0.0/16
    - ipBlock:
        cidr: 100.64.0.0/10
    - ipBlock:
        cidr: 34.118.224.0/20
    - ipBlock:
        cidr: fc00::/7
  - ports:
    - port: 5353
      protocol: UDP
    - port: 5353
      protocol: TCP
    to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: openshift-dns
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
  policyTypes:
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/name: hansard
  name: allow-monitoring
  namespace: hansard
spec:
  egress:
  - ports:
    - port: 4317
      protocol: TCP
    - port: 4318
      protocol: TCP
    to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
    ports:
    - port: health
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/name: hansard
  name: default-deny
  namespace: hansard
spec:
  podSelector: {}
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: node
    app.kubernetes.io/name: hansard
  name: hansard-node
  namespace: hansard
spec:
  egress:
  - ports:
    - port: 7400
      protocol: TCP
    to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: node
          app.kubernetes.io/name: hansard
  ingress:
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: node
          app.kubernetes.io/name: hansard
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: router
          app.kubernetes.io/name: hansard
    ports:
    - port: rpc
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: node
      app.kubernetes.io/name: hansard
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: router
    app.kubernetes.io/name: hansard
  name: hansard-router
  namespace: hansard
spec:
  egress:
  - ports:
    - port: 7400
      protocol: TCP
    to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: node
          app.kubernetes.io/name: hansard
  ingress:
  - ports:
    - port: grpc
      protocol: TCP
    - port: ws
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/component: router
      app.kubernetes.io/name: hansard
  policyTypes:
  - Ingress
  - Egress
