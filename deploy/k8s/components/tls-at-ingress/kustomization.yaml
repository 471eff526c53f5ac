# For a load balancer or ingress that terminates TLS. Routers serve plaintext, so only the ingress's namespace may reach
# their client ports. Set that namespace in the NetworkPolicy patch below.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: Deployment, name: hansard-router}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: hansard-router
      spec:
        template:
          spec:
            containers:
              - name: router
                env:
                  - {name: HANSARD_ALLOW_PLAINTEXT, value: "true"}
                  - name: HANSARD_CLIENT_TLS_CERT
                    $patch: delete
                  - name: HANSARD_CLIENT_TLS_KEY
                    $patch: delete
                volumeMounts:
                  - mountPath: /etc/hansard/public
                    $patch: delete
            volumes:
              - name: public
                $patch: delete
  # Proxies use the port and protocol to decide whether to connect with TLS.
  - target: {kind: Service, name: hansard-router}
    patch: |
      - op: replace
        path: /spec/ports
        value:
          - {name: grpc, port: 80, targetPort: grpc, appProtocol: kubernetes.io/h2c}
          - {name: ws, port: 8080, targetPort: ws, appProtocol: kubernetes.io/ws}
  - target: {kind: NetworkPolicy, name: hansard-router}
    patch: |
      - op: add
        path: /spec/ingress/0/from
        value:
          - namespaceSelector:
              matchLabels:
                kubernetes.io/metadata.name: ingress
