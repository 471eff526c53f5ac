# Allows connections to the external scanner: port 1344 for ICAP, and 3310 for clamd.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-scan-to-scanner
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: hansard
      app.kubernetes.io/part-of: scan
  policyTypes: [Egress]
  egress:
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [169.254.169.254/32]
      ports:
        - {protocol: TCP, port: 1344}
        - {protocol: TCP, port: 3310}
