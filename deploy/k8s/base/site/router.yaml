# Routers are stateless, so you can run any number of them.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hansard-router
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
spec:
  replicas: 2
  minReadySeconds: 10
  revisionHistoryLimit: 5
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: router
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hansard
        app.kubernetes.io/component: router
      annotations:
        kubectl.kubernetes.io/default-container: router
        prometheus.io/scrape: "true"
        prometheus.io/port: "7502"
    spec:
      serviceAccountName: hansard-router
      priorityClassName: hansard-router
      automountServiceAccountToken: false
      enableServiceLinks: false
      # On SIGTERM, a router asks its clients to reconnect gradually, which avoids a reconnect storm.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: router
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: router
      containers:
        - name: router
          image: hansard
          imagePullPolicy: IfNotPresent
          args: [router]
          envFrom:
            - configMapRef:
                name: hansard-router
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
            # The public certificate. If your load balancer terminates TLS, use components/tls-at-ingress.
            - name: HANSARD_CLIENT_TLS_CERT
              value: /etc/hansard/public/tls.crt
            - name: HANSARD_CLIENT_TLS_KEY
              value: /etc/hansard/public/tls.key
            # Credentials for OIDC and LDAP sign-in. See components/sign-in.
            - name: HANSARD_OIDC_CLIENT_SECRET
              valueFrom:
                secretKeyRef: {name: hansard-sign-in, key: HANSARD_OIDC_CLIENT_SECRET, optional: true}
            - name: HANSARD_LDAP_PASSWORD
              valueFrom:
                secretKeyRef: {name: hansard-sign-in, key: HANSARD_LDAP_PASSWORD, optional: true}
            # Credentials for the file store's bucket. See components/antivirus.
            - name: AWS_ACCESS_KEY_ID
              valueFrom:
                secretKeyRef: {name: hansard-files-keys, key: AWS_ACCESS_KEY_ID, optional: true}
            - name: AWS_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef: {name: hansard-files-keys, key: AWS_SECRET_ACCESS_KEY, optional: true}
          ports:
            - {name: grpc, containerPort: 7500, protocol: TCP}
            - {name: ws, containerPort: 7501, protocol: TCP}
            - {name: health, containerPort: 7502, protocol: TCP}
          lifecycle:
            # Keeps accepting clients until load balancers have noticed that the pod is terminating.
            preStop:
              sleep: {seconds: 5}
          startupProbe:
            grpc: {port: 7502, service: startup}
            periodSeconds: 2
            failureThreshold: 30
          livenessProbe:
            grpc: {port: 7502, service: liveness}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Succeeds if the router's cluster metadata and revocations are current, and it is not shutting down.
          readinessProbe:
            grpc: {port: 7502, service: readiness}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: tls, mountPath: /etc/hansard/tls, readOnly: true}
            - {name: public, mountPath: /etc/hansard/public, readOnly: true}
            - {name: jwks, mountPath: /etc/hansard/jwks, readOnly: true}
      volumes:
        - name: tls
          secret:
            secretName: hansard-router-tls
            defaultMode: 0440
        - name: public
          secret:
            secretName: hansard-router-public
            defaultMode: 0440
        - name: jwks
          secret:
            secretName: hansard-jwks
            defaultMode: 0440
