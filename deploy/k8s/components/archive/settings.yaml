apiVersion: v1
kind: ConfigMap
metadata:
  name: hansard-history
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
data:
  # Two or more buckets, nearest first. After a change, restart the nodes one at a time, and then the backup worker.
  STORES: s3://hansard-history?region=us-east-1,s3://hansard-history-mirror?region=us-west-2
  # The age at which history is archived. "off" brings all history back to the nodes.
  ARCHIVE: 90d
