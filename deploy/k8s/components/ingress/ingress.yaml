# Serves the web client, WebSockets, the HTTP API and files.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: hansard
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
  annotations:
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "3600"
    # Streams files without buffering or a size limit.
    nginx.ingress.kubernetes.io/proxy-body-size: "0"
    nginx.ingress.kubernetes.io/proxy-request-buffering: "off"
spec:
  ingressClassName: ingress
  tls:
    - {hosts: [hansard.example.com], secretName: hansard-router-public}
  rules:
    - host: hansard.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: hansard-router, port: {name: ws}}
---
# Serves webhooks. Their URLs contain secrets, so these requests are not logged.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: hansard-hooks
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
  annotations:
    nginx.ingress.kubernetes.io/enable-access-log: "false"
    # The router enforces the size limit, because nginx would log the URL with its refusal.
    nginx.ingress.kubernetes.io/proxy-body-size: "0"
    nginx.ingress.kubernetes.io/proxy-request-buffering: "off"
spec:
  ingressClassName: ingress
  tls:
    - {hosts: [hansard.example.com], secretName: hansard-router-public}
  rules:
    - host: hansard.example.com
      http:
        paths:
          - path: /hooks
            pathType: Prefix
            backend:
              service: {name: hansard-router, port: {name: ws}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: hansard-grpc
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
  annotations:
    nginx.ingress.kubernetes.io/backend-protocol: GRPC
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "3600"
    nginx.ingress.kubernetes.io/proxy-body-size: "0"
spec:
  ingressClassName: ingress
  tls:
    - {hosts: [grpc.hansard.example.com], secretName: hansard-router-public}
  rules:
    - host: grpc.hansard.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: hansard-router, port: {name: grpc}}
