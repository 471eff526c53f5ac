# Where people come in: the public name leads to this address in this office, and the office's own name does everywhere. With
# components/gateway or components/ingress leave it out.
apiVersion: v1
kind: Service
metadata:
  name: hansard-router-public
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: router
  annotations:
    # For external-dns; else make the name by hand.
    external-dns.alpha.kubernetes.io/hostname: boston.chat.example.com
spec:
  type: LoadBalancer
  # Routers bound handshakes and wrong passwords by their clients' addresses.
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
