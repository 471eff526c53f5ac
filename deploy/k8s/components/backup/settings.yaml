apiVersion: v1
kind: ConfigMap
metadata:
  name: hansard-backup
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
data:
  # Format: s3://BUCKET/PREFIX?region=REGION&endpoint=https://HOST. For a port other than 443, add an egress rule to the
  # NetworkPolicy hansard-worker. A restored cluster needs a new store.
  STORE: s3://hansard-backup?region=us-east-1
  # The worker discovers the other nodes through any ready node.
  NODES: hansard-node-ready:7400
  # How long backups are kept.
  KEEP: 30d
