apiVersion: v1
kind: ConfigMap
metadata:
  name: hansard-scan
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
data:
  # The file store for routers and workers. For a port other than 443, see docs/operate/workers.md#on-kubernetes.
  HANSARD_FILES: s3://hansard-files?region=us-east-1
  # The worker discovers the other nodes through any ready node.
  HANSARD_NODES: hansard-node-ready:7400
