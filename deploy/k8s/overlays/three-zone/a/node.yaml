apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hansard-node
spec:
  replicas: 1
  # The three StatefulSets would otherwise update simultaneously. Use `roll.sh` to replace one pod at a time.
  updateStrategy:
    $patch: replace
    type: OnDelete
  template:
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: topology.kubernetes.io/zone, operator: In, values: [zone-a]}
      containers:
        - name: node
          env:
            - name: HANSARD_SITE
              value: zone-a
          resources:
            requests: {cpu: "2", memory: 4Gi}
            limits: {memory: 8Gi}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/name: hansard
          app.kubernetes.io/component: node
      spec:
        accessModes: [ReadWriteOncePod]
        # Use local or replicated SSDs with fast, durable fsync. Every message waits for an fsync.
        storageClassName: fast-ssd
        resources:
          requests:
            storage: 200Gi
