# A test cluster, for example on kind: three small nodes and two routers, on any machines.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hansard
resources:
  - ../../base
configMapGenerator:
  - name: hansard-node
    behavior: merge
    literals:
      # The caches total 280 MiB with 12 shards, well within the node's 1 GiB limit.
      - HANSARD_BLOCK_CACHE_BYTES=100663296
      - HANSARD_WRITE_BUFFER_BYTES=100663296
      - HANSARD_LOG_CACHE_BYTES=41943040
      - HANSARD_SHARD_CACHE_BYTES=4194304
  - name: hansard-router
    behavior: merge
    literals:
      - HANSARD_ISSUER=https://dev.hansard.internal
      - HANSARD_ADVERTISE_GRPC=https://hansard-router.hansard:443
patches:
  - path: node.yaml
  - path: router.yaml
  - target: {kind: StatefulSet, name: hansard-node}
    patch: |
      - {op: replace, path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage, value: 2Gi}
      # kind's provisioner does not support ReadWriteOncePod.
      - {op: replace, path: /spec/volumeClaimTemplates/0/spec/accessModes, value: [ReadWriteOnce]}
      - {op: replace, path: /spec/template/spec/topologySpreadConstraints/1/whenUnsatisfiable, value: ScheduleAnyway}
