# A self-signed CA that keeps its key on renewal. Each process trusts the CA in its own Secret, and the Secrets are
# renewed at different times. With a new key, nodes and routers would reject each other until all were renewed.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: hansard-self-signed
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: hansard-authority
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
spec:
  secretName: hansard-authority
  isCA: true
  commonName: Hansard cluster authority
  # Valid for ten years, and renewed one year before expiry.
  duration: 87600h
  renewBefore: 8760h
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {kind: Issuer, name: hansard-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: hansard-authority
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
spec:
  ca:
    secretName: hansard-authority
---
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
