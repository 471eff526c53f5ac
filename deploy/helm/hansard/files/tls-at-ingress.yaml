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
  - appProtocol: kubernetes.io/h2c
    name: grpc
    port: 80
    targetPort: grpc
  - appProtocol: kubernetes.io/ws
    name: ws
    port: 8080
    targetPort: ws
  selector:
    app.kubernetes.io/component: router
    app.kubernetes.io/name: hansard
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
        - name: HANSARD_ALLOW_PLAINTEXT
          value: 'true'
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
      - name: jwks
        secret:
          defaultMode: 288
          secretName: hansard-jwks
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
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: ingress
    ports:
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
