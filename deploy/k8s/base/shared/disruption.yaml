# Allows one node to be down across all sites, so that every shard keeps its quorum while machines are drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hansard-node
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
spec:
  maxUnavailable: 1
  # A node that is not ready still votes and may lead shards, so the budget applies to it. It can be evicted while all
  # other nodes are ready, so a broken node does not block the drain of its machine.
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: node
---
# Allows one router to be down, because the others must have capacity for its clients.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hansard-router
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
spec:
  maxUnavailable: 1
  # A router that is not ready serves no clients.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: router
