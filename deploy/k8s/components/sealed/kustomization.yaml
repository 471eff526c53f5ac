# Encrypts the nodes' data at rest with the key in the Secret hansard-cluster-key:
#   hansard key make cluster.key
#   kubectl -n hansard create secret generic hansard-cluster-key --from-file=cluster.key
# Make an escrow copy first: without the key, the data is unreadable.
# See docs/operate/encryption.md#enable-encryption-at-rest.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: StatefulSet, name: hansard-node}
    patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: hansard-node
      spec:
        template:
          spec:
            containers:
              - name: node
                env:
                  - name: HANSARD_CLUSTER_KEY
                    value: /etc/hansard/key/cluster.key
                volumeMounts:
                  - {name: cluster-key, mountPath: /etc/hansard/key, readOnly: true}
            volumes:
              - name: cluster-key
                secret:
                  secretName: hansard-cluster-key
                  defaultMode: 0440
