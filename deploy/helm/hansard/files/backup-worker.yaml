# Runs `hansard worker backup`, which takes incremental backups, and a full backup once a day. Run only one replica.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hansard-backup
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
    app.kubernetes.io/part-of: backup
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: worker
      app.kubernetes.io/part-of: backup
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hansard
        app.kubernetes.io/component: worker
        app.kubernetes.io/part-of: backup
    spec:
      serviceAccountName: hansard-backup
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
        - name: backup
          image: hansard
          imagePullPolicy: IfNotPresent
          args:
            - worker
            - backup
            - --every=5m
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
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hansard-backup
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
automountServiceAccountToken: false
