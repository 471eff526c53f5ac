# Allows routers to use HTTPS and LDAP, including Active Directory's global catalog. Restrict this policy to your
# servers' addresses, and add any non-standard ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-router-out
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/component: router
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector: {}
        - ipBlock:
            cidr: 0.0.0.0/0
            # The cloud's metadata service holds credentials.
            except: [169.254.0.0/16]
      ports:
        - {protocol: TCP, port: 443}
        - {protocol: TCP, port: 8443}
        - {protocol: TCP, port: 389}
        - {protocol: TCP, port: 636}
        - {protocol: TCP, port: 3268}
        - {protocol: TCP, port: 3269}
