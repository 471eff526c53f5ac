# A production cluster that tolerates the loss of one of three zones. Each zone has its own StatefulSet and Deployment,
# so each node has a fixed site and its volume stays there. Set your zone names and storage class in a/, b/ and c/.
#
# For five nodes, use two replicas in two of the zones.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hansard
resources:
  - ../../base/shared
  - a
  - b
  - c
configMapGenerator:
  - name: hansard-node
    behavior: merge
    literals:
      - HANSARD_SEEDS=hansard-node-a-0.hansard-node:7400,hansard-node-b-0.hansard-node:7400,hansard-node-c-0.hansard-node:7400
  - name: hansard-router
    behavior: merge
    literals:
      - HANSARD_NODES=hansard-node-a-0.hansard-node:7400,hansard-node-b-0.hansard-node:7400,hansard-node-c-0.hansard-node:7400
patches:
  # Prefers a router in the client's zone.
  - target: {kind: Service, name: hansard-router}
    patch: |
      - {op: add, path: /spec/trafficDistribution, value: PreferClose}
