# Nodes and routers do not use the Kubernetes API, so they get no token.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hansard-node
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hansard-router
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
automountServiceAccountToken: false
