# Nodes have the higher priority, because evicting one costs its shards one of three voters. Evicting a router only
# makes its clients reconnect.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: hansard-node
  labels: {app.kubernetes.io/name: hansard}
value: 1000000
description: Hansard nodes, which store the audit log.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: hansard-router
  labels: {app.kubernetes.io/name: hansard}
value: 900000
description: Hansard routers, which hold client connections.
