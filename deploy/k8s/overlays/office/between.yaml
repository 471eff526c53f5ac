# Exposes this office's nodes to the other offices: one Service per pod, under its HANSARD_ADVERTISE host name.
apiVersion: v1
kind: Service
metadata:
  name: hansard-node-boston-0
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
  annotations:
    # Without external-dns, create this DNS record manually.
    external-dns.alpha.kubernetes.io/hostname: hansard-node-boston-0.chat.example.com
spec:
  type: LoadBalancer
  # Preserves source addresses, which the NetworkPolicy below checks.
  externalTrafficPolicy: Local
  # Nodes must reach each other to bootstrap the cluster, before they are ready.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: hansard-node-boston-0
  ports:
    - name: rpc
      port: 7400
      targetPort: rpc
---
apiVersion: v1
kind: Service
metadata:
  name: hansard-node-boston-1
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
  annotations:
    external-dns.alpha.kubernetes.io/hostname: hansard-node-boston-1.chat.example.com
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: hansard-node-boston-1
  ports:
    - name: rpc
      port: 7400
      targetPort: rpc
---
# Allows the nodes, routers and workers of all offices to reach the nodes. Enter your offices' source and destination
# address ranges.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-node-from-offices
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: node
  policyTypes: [Ingress]
  ingress:
    - from:
        - ipBlock: {cidr: 10.0.0.0/8}
      ports:
        - {protocol: TCP, port: rpc}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-to-offices
  labels:
    app.kubernetes.io/name: hansard
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
  policyTypes: [Egress]
  egress:
    - to:
        - ipBlock: {cidr: 10.0.0.0/8}
      ports:
        - {protocol: TCP, port: 7400}
