# Serves clients through an ingress controller, which terminates TLS with the Secret hansard-router-public. An Ingress
# cannot distinguish gRPC from other traffic, so gRPC uses a second host name that the certificate must also cover.
# Patch in your IngressClass and host names, and set the controller's namespace in `components/tls-at-ingress`. The
# annotations are for ingress-nginx; adapt them for other controllers.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../tls-at-ingress
resources:
  - ingress.yaml
