# Creates the first node of a new cluster from a backup. The Helm chart runs this for you. With kustomize, run it before
# the StatefulSet starts; see docs/operate/restore-kubernetes.md. Optional lines are commented out without a space. For
# encryption at rest, uncomment the three lines that mention the key.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  # Must match the pod's claim name, so that the StatefulSet adopts it: data-hansard-node-a-0 in three zones.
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
apiVersion: batch/v1
kind: Job
metadata:
  name: hansard-restore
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
        app.kubernetes.io/part-of: restore
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The volume is provisioned where this Job runs. Select the zone in which your overlay places the node's pod.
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
          image: hansard:0.5.0
          imagePullPolicy: IfNotPresent
          # Set the backup store. Replace each NAME with one of the two responsible operators, whom the audit log
          # records permanently. The placeholders are rejected.
          args: [backup, restore, "--store=s3://hansard-backup?region=us-east-1", --by=NAME, --by=NAME]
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
            #- {name: key, mountPath: /etc/hansard/key, readOnly: true}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-hansard-node-0}}
        #- {name: key, secret: {secretName: hansard-cluster-key, defaultMode: 0440}}
---
# Lets the Job reach a bucket at any address and port, inside or outside the cluster, even without `components/backup`.
# Only DNS queries may go to the cloud metadata address.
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
