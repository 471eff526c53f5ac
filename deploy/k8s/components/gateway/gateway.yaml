apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: hansard
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
spec:
  gatewayClassName: gateway
  listeners:
    - name: https
      protocol: HTTPS
      port: 443
      hostname: hansard.example.com
      tls:
        certificateRefs:
          - name: hansard-router-public
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: hansard
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
spec:
  parentRefs:
    - name: hansard
  hostnames: [hansard.example.com]
  rules:
    # Disables the request timeout. Many gateways would otherwise close streams and transfers after 15 s.
    - matches:
        - headers:
            - {name: content-type, value: application/grpc}
      timeouts: {request: 0s}
      backendRefs:
        - {name: hansard-router, port: 80}
    - timeouts: {request: 0s}
      backendRefs:
        - {name: hansard-router, port: 8080}
