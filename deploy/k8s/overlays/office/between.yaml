# The address at which the other offices reach this office's nodes: one Service for each pod, under the name that HANSARD_ADVERTISE gives it.
apiVersion: v1
kind: Service
metadata:
  name: hansard-node-boston-0
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
  annotations:
    # For external-dns; else make the name by hand.
    external-dns.alpha.kubernetes.io/hostname: hansard-node-boston-0.chat.example.com
spec:
  type: LoadBalancer
  # The policy below goes by the others' addresses.
  externalTrafficPolicy: Local
  # Also before it is ready: nodes found the cluster together.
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
# Nodes hear the nodes, routers and workers of all offices. Put in the addresses from which these come, and to which they go.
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
