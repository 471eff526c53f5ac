apiVersion: v1
kind: ConfigMap
metadata:
  name: hansard-webhooks
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
data:
  # The URL that users open in their browsers. Receivers and the worker post answers there.
  HANSARD_PUBLIC_URL: https://hansard.example.com
  # The worker discovers the other nodes through any ready node.
  HANSARD_NODES: hansard-node-ready:7400
