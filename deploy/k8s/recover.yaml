# Makes the first node of a new cluster from the disks that are left of one that has lost its quorum, before the StatefulSet starts it:
# docs/kubernetes.md#recover has the steps. Lines that are switched off begin with # and no space: `key` for a cluster that seals what it stores.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  # The StatefulSet takes over what has the name of its pod's claim: data-hansard-node-a-0 in three zones. That pod must be one of HANSARD_SEEDS,
  # and run where the disks are that are left.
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
# A disk that is left. For each further one add the same under another name: this claim, the directory among `args`, a mount and a volume.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: hansard-left
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  # `kubectl get pv` has the volume's name, class and size.
  volumeName: VOLUME
  accessModes: [ReadWriteOncePod]
  #storageClassName: fast-ssd
  resources:
    requests:
      storage: 50Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: hansard-recover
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
        app.kubernetes.io/part-of: recover
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: recover
          image: hansard:0.3.0
          imagePullPolicy: IfNotPresent
          # The two operators who decided on it: as it stands it is refused, since the record names them for ever. At first it says what will be
          # missing, and a word; with --accept=WORD it acts.
          args: [recover, /left/data, --by=NAME, --by=NAME]
          env:
            # The pod whose disk it makes, and its settings.
            - {name: HANSARD_NAME, value: hansard-node-0}
            - {name: HANSARD_SITE, value: main}
            - {name: HANSARD_ADVERTISE, value: $(HANSARD_NAME).hansard-node:7400}
            - {name: HANSARD_DATA, value: /var/lib/hansard/data}
            #- {name: HANSARD_CLUSTER_KEY, value: /etc/hansard/key/cluster.key}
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
            - {name: left, mountPath: /left}
            #- {name: key, mountPath: /etc/hansard/key, readOnly: true}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-hansard-node-0}}
        - {name: left, persistentVolumeClaim: {claimName: hansard-left}}
        #- {name: key, secret: {secretName: hansard-cluster-key, defaultMode: 0440}}
