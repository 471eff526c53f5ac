apiVersion: v1
kind: ConfigMap
metadata:
  name: hansard-push
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
data:
  # Your contact address for the operators of push services.
  HANSARD_CONTACT: mailto:it@example.com
  # The worker discovers the other nodes through any ready node.
  HANSARD_NODES: hansard-node-ready:7400
