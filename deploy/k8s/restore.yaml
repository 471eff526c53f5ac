# Makes the first node of a new cluster from a backup, before the StatefulSet starts it: docs/kubernetes.md#restore has the steps. Lines that
# are switched off begin with # and no space: `key` for a cluster that seals what it stores.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  # The StatefulSet takes over what has the name of its pod's claim: data-hansard-node-a-0 in three zones.
  name: data-hansard-node-0
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
# As your overlay has it.
spec:
  accessModes: [ReadWriteOncePod]
  #storageClassName: fast-ssd
  resources:
    requests:
      storage: 50Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: hansard-restore
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  # What fails is for a person to look at. A pod that was only in the way, as when its machine is drained, is followed by another one,
  # which begins anew.
  backoffLimit: 0
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions:
          - {type: DisruptionTarget, status: "True"}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hansard
        app.kubernetes.io/component: worker
        app.kubernetes.io/part-of: restore
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The disk comes to be where this runs: it has to be where your overlay places the pod, in three zones in that of the pod.
      #nodeSelector: {topology.kubernetes.io/zone: zone-a}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: restore
          image: hansard:0.3.0
          imagePullPolicy: IfNotPresent
          # Where the backups are, and the two operators who decided on it. As it stands it is refused: the record names them for ever.
          args: [backup, restore, "--store=s3://hansard-backup?region=us-east-1", --by=NAME, --by=NAME]
          env:
            # The pod whose disk it makes, and its settings.
            - {name: HANSARD_NAME, value: hansard-node-0}
            - {name: HANSARD_SITE, value: main}
            - {name: HANSARD_ADVERTISE, value: $(HANSARD_NAME).hansard-node:7400}
            - {name: HANSARD_DATA, value: /var/lib/hansard/data}
            #- {name: HANSARD_CLUSTER_KEY, value: /etc/hansard/key/cluster.key}
          envFrom:
            - secretRef: {name: hansard-backup-keys, optional: true}
          resources:
            requests: {cpu: "1", memory: 1Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/hansard}
            #- {name: key, mountPath: /etc/hansard/key, readOnly: true}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-hansard-node-0}}
        #- {name: key, secret: {secretName: hansard-cluster-key, defaultMode: 0440}}
---
# It reaches the bucket wherever that is, in the cluster as well, and at any port; with `components/backup` installed or without. The cloud's
# metadata service has names alone for it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-restore
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: restore
  policyTypes: [Ingress, Egress]
  egress:
    - to:
        - namespaceSelector: {}
        - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.169.254/32]}
        - ipBlock: {cidr: "::/0", except: ["fd00:ec2::254/128"]}
    - to:
        - ipBlock: {cidr: 169.254.169.254/32}
      ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
