# The entry point for clients. Inside this office, the shared public host name should resolve to this Service. The
# office's own host name should resolve to it everywhere. Omit this file with components/gateway or components/ingress.
apiVersion: v1
kind: Service
metadata:
  name: hansard-router-public
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
  annotations:
    # Without external-dns, create this DNS record manually.
    external-dns.alpha.kubernetes.io/hostname: boston.chat.example.com
spec:
  type: LoadBalancer
  # Preserves client addresses, which routers use to limit handshakes and wrong passwords.
  externalTrafficPolicy: Local
  selector:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
  ports:
    - name: ws
      port: 443
      targetPort: ws
    - name: grpc
      port: 8443
      targetPort: grpc
