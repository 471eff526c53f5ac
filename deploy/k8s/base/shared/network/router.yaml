# Routers accept connections from anywhere on the two client ports, and connect to nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-router
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: router
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - {protocol: TCP, port: grpc}
        - {protocol: TCP, port: ws}
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: hansard
              app.kubernetes.io/component: node
      ports:
        - {protocol: TCP, port: 7400}
