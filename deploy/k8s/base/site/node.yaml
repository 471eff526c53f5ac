# A pod's ordinal determines its address, not its identity. A pod with an empty disk generates a new node id and joins
# as a new node, so a wiped disk never votes under an old id.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hansard-node
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
spec:
  serviceName: hansard-node
  replicas: 3
  # Starts all pods together: bootstrap needs every seed, and a cold start needs a quorum.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  # How long a pod must be ready before a rollout replaces the next one.
  minReadySeconds: 15
  revisionHistoryLimit: 5
  # Never deletes a data volume automatically.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: node
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hansard
        app.kubernetes.io/component: node
      annotations:
        kubectl.kubernetes.io/default-container: node
        prometheus.io/scrape: "true"
        prometheus.io/port: "7401"
    spec:
      serviceAccountName: hansard-node
      priorityClassName: hansard-node
      automountServiceAccountToken: false
      # Service links would add HANSARD_… variables that look like settings.
      enableServiceLinks: false
      # On SIGTERM, a node transfers its leaderships, flushes its data and exits. This normally takes seconds.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: node
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: node
      containers:
        - name: node
          image: hansard
          imagePullPolicy: IfNotPresent
          args: [node]
          envFrom:
            - configMapRef:
                name: hansard-node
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
          ports:
            - {name: rpc, containerPort: 7400, protocol: TCP}
            - {name: health, containerPort: 7401, protocol: TCP}
          # Succeeds once the Raft log is replayed. Allows ten minutes for a large log.
          startupProbe:
            grpc: {port: 7401, service: startup}
            periodSeconds: 5
            failureThreshold: 120
          # Detects a hung process. Ignores quorum, which a restart cannot restore.
          livenessProbe:
            grpc: {port: 7401, service: liveness}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Succeeds if the node has caught up with its shards and is not shutting down.
          readinessProbe:
            grpc: {port: 7401, service: readiness}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/hansard}
            - {name: tls, mountPath: /etc/hansard/tls, readOnly: true}
      volumes:
        - name: tls
          secret:
            secretName: hansard-node-tls
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/name: hansard
          app.kubernetes.io/component: node
      spec:
        accessModes: [ReadWriteOncePod]
        resources:
          requests:
            storage: 50Gi
