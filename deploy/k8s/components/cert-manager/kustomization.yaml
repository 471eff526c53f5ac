# Uses cert-manager 1.12 or later, instead of `make-secrets.sh`, to issue and renew internal certificates from a private
# CA. You must still provide the public certificate in the Secret hansard-router-public.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - authority.yaml
  - certificates.yaml
