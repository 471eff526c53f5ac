# Creates the first node of a new cluster from the surviving disks of a cluster that has lost its quorum. Run it before
# the StatefulSet starts; see docs/operate/recover.md. Optional lines are commented out without a space. For encryption
# at rest, uncomment the three lines that mention the key.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  # Must match the pod's claim name, so that the StatefulSet adopts it: data-hansard-node-a-0 in three zones. The pod
  # must be in HANSARD_SEEDS, and must run where the surviving disks are.
  name: data-hansard-node-0
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
# Must match the volume claim template in your overlay.
spec:
  accessModes: [ReadWriteOncePod]
  #storageClassName: fast-ssd
  resources:
    requests:
      storage: 50Gi
---
# A surviving disk. For each additional disk, add a claim like this one, a directory in `args`, a mount and a volume.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: hansard-left
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  # `kubectl get pv` shows the volume's name, class and size.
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
  # A failure needs an operator's attention, so it is not retried. A pod that is disrupted, for example by a drain, is
  # replaced and starts from the beginning.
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
          image: hansard:0.5.0
          imagePullPolicy: IfNotPresent
          # Replace each NAME with one of the two responsible operators, whom the audit log records permanently. The
          # first run only reports what would be lost, and prints a confirmation code. To recover, run the Job again
          # with --accept=CODE.
          args: [recover, /left/data, --by=NAME, --by=NAME]
          env:
            # The name and settings of the pod that will use the volume.
            - {name: HANSARD_NAME, value: hansard-node-0}
            - {name: HANSARD_SITE, value: main}
            - {name: HANSARD_ADVERTISE, value: $(HANSARD_NAME).hansard-node:7400}
            - {name: HANSARD_DATA, value: /var/lib/hansard/data}
            # If any history is archived.
            #- {name: HANSARD_HISTORY_STORES, value: "s3://hansard-history?region=us-east-1"}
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
            - {name: left, mountPath: /left}
            #- {name: key, mountPath: /etc/hansard/key, readOnly: true}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-hansard-node-0}}
        - {name: left, persistentVolumeClaim: {claimName: hansard-left}}
        #- {name: key, secret: {secretName: hansard-cluster-key, defaultMode: 0440}}
---
# Lets the Job reach a bucket at any address and port, inside or outside the cluster, even without `components/backup`.
# Only DNS queries may go to the cloud metadata address.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-recover
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: recover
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
