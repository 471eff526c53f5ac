# Denies all traffic in this namespace that no other policy allows.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: default-deny
  labels:
    app.kubernetes.io/name: hansard
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
---
# Allows DNS queries to DNS pods and node-local caches. A cache listens on its own address or on that of the DNS
# Service, which varies between clusters but is never on the internet.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-dns
  labels:
    app.kubernetes.io/name: hansard
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kube-system
          podSelector:
            matchExpressions:
              - {key: k8s-app, operator: In, values: [kube-dns, node-local-dns]}
        # NodeLocal DNSCache, GKE's Cloud DNS, AKS's LocalDNS.
        - ipBlock: {cidr: 169.254.20.10/32}
        - ipBlock: {cidr: 169.254.169.254/32}
        - ipBlock: {cidr: 169.254.10.10/31}
        # Common Service address ranges. 34.118.224.0/20 is GKE's.
        - ipBlock: {cidr: 10.0.0.0/8}
        - ipBlock: {cidr: 172.16.0.0/12}
        - ipBlock: {cidr: 192.168.0.0/16}
        - ipBlock: {cidr: 100.64.0.0/10}
        - ipBlock: {cidr: 34.118.224.0/20}
        - ipBlock: {cidr: "fc00::/7"}
      ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
    # OpenShift's DNS pods listen on a different port from their Service.
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: openshift-dns
      ports:
        - {protocol: UDP, port: 5353}
        - {protocol: TCP, port: 5353}
---
# Allows scrapes from, and traces to, the namespace "monitoring". NetworkPolicies do not affect the kubelet's probes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-monitoring
  labels:
    app.kubernetes.io/name: hansard
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - {protocol: TCP, port: health}
  egress:
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        # OTLP over gRPC, and over HTTP.
        - {protocol: TCP, port: 4317}
        - {protocol: TCP, port: 4318}
