apiVersion: v1
kind: ConfigMap
metadata:
  name: hansard-push
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
data:
  # Where push services reach you.
  HANSARD_CONTACT: mailto:it@example.com
  # Any node that is ready tells where the others are.
  HANSARD_NODES: hansard-node-ready:7400
