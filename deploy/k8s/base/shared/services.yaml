# DNS names for the nodes. Includes pods that are not ready, because nodes need each other to start and recover.
apiVersion: v1
kind: Service
metadata:
  name: hansard-node
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
  ports:
    - name: rpc
      port: 7400
      targetPort: rpc
    - name: health
      port: 7401
      targetPort: health
---
# The ready nodes, for workers, operators and dashboards. Routers connect to each node by name instead.
apiVersion: v1
kind: Service
metadata:
  name: hansard-node-ready
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
spec:
  selector:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
  ports:
    - name: rpc
      port: 7400
      targetPort: rpc
---
# The entry point for clients. Point your load balancer or ingress here. Both ports carry long-lived streams.
apiVersion: v1
kind: Service
metadata:
  name: hansard-router
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
spec:
  selector:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
  ports:
    - name: grpc
      port: 443
      targetPort: grpc
      appProtocol: grpc
    - name: ws
      port: 8443
      targetPort: ws
      appProtocol: https
