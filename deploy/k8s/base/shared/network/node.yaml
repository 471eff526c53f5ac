# Nodes accept connections from nodes and routers, and connect to other nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-node
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: node
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: node
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: router
      ports:
        - {protocol: TCP, port: rpc}
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: node
      ports:
        - {protocol: TCP, port: 7400}
