# Takes incremental backups, and a full backup once a day.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: hansard-backup
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  schedule: "*/5 * * * *"
  concurrencyPolicy: Forbid
  # Manually created Jobs count too, and an operator needs time to read their logs.
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 21600
      template:
        metadata:
          labels:
            app.kubernetes.io/name: hansard
            app.kubernetes.io/component: worker
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: hansard
              imagePullPolicy: IfNotPresent
              args:
                - backup
                - create
                - --store=$(STORE)
                - --keep=$(KEEP)
                - --nodes=$(NODES)
                - --tls-cert=/etc/hansard/tls/tls.crt
                - --tls-key=/etc/hansard/tls/tls.key
                - --tls-ca=/etc/hansard/tls/ca.crt
              env:
                - name: STORE
                  valueFrom:
                    configMapKeyRef: {name: hansard-backup, key: STORE}
                - name: NODES
                  valueFrom:
                    configMapKeyRef: {name: hansard-backup, key: NODES}
                - name: KEEP
                  valueFrom:
                    configMapKeyRef: {name: hansard-backup, key: KEEP}
              envFrom:
                - secretRef: {name: hansard-backup-keys, optional: true}
              resources:
                requests: {cpu: 250m, memory: 256Mi}
                limits: {memory: 1Gi}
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
# Restores the newest backup and verifies each shard's audit log. The Job fails if verification fails.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: hansard-backup-drill
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  schedule: "0 3 * * 0"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 43200
      template:
        metadata:
          labels:
            app.kubernetes.io/name: hansard
            app.kubernetes.io/component: worker
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: hansard
              imagePullPolicy: IfNotPresent
              args:
                - backup
                - verify
                - --store=$(STORE)
                - --scratch=/scratch
                - --cluster-key=/etc/hansard/key/cluster.key
              env:
                - name: STORE
                  valueFrom:
                    configMapKeyRef: {name: hansard-backup, key: STORE}
                - name: NODES
                  valueFrom:
                    configMapKeyRef: {name: hansard-backup, key: NODES}
                - name: KEEP
                  valueFrom:
                    configMapKeyRef: {name: hansard-backup, key: KEEP}
              envFrom:
                - secretRef: {name: hansard-backup-keys, optional: true}
              resources:
                requests: {cpu: 250m, memory: 1Gi}
                limits: {memory: 4Gi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - {name: scratch, mountPath: /scratch}
                - {name: cluster-key, mountPath: /etc/hansard/key, readOnly: true}
          volumes:
            # Must hold all the cluster's data. Use a dedicated volume if the machine's own disk is too small.
            - name: scratch
              emptyDir: {}
            # Needed only for encrypted backups.
            - name: cluster-key
              secret:
                secretName: hansard-cluster-key
                defaultMode: 0440
                optional: true
---
# Allows workers to connect to the nodes and the bucket.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-worker
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: worker
  policyTypes: [Ingress, Egress]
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
# Allows the nodes to accept connections from workers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-node-from-workers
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
              app.kubernetes.io/component: worker
      ports:
        - {protocol: TCP, port: rpc}
