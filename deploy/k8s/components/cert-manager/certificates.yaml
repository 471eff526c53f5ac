# Protect these Secrets. A router certificate can impersonate any user, and a worker certificate can read all messages.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: hansard-node-tls
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: node
spec:
  secretName: hansard-node-tls
  dnsNames: [node.hansard.internal]
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {kind: Issuer, name: hansard-authority}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: hansard-router-tls
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
spec:
  secretName: hansard-router-tls
  dnsNames: [router.hansard.internal]
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {kind: Issuer, name: hansard-authority}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: hansard-worker-tls
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
spec:
  secretName: hansard-worker-tls
  dnsNames: [worker.hansard.internal]
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {kind: Issuer, name: hansard-authority}
