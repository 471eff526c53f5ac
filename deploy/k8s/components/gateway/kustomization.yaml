# Serves browsers and gRPC clients at one host name, through Gateway API 1.2 or later. The gateway terminates TLS with
# the Secret hansard-router-public. Patch in your GatewayClass and host name, and set the gateway pods' namespace in
# `components/tls-at-ingress`. The gateway must support `appProtocol`, as Envoy Gateway, Istio, Cilium and NGINX Gateway
# Fabric do.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../tls-at-ingress
resources:
  - gateway.yaml
