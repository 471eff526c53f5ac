# Enables outgoing webhooks, slash commands and link previews. If you use a proxy or a private CA, put HANSARD_PROXY or
# ca.crt in the Secret hansard-webhooks-keys. See docs/operate/webhooks.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - settings.yaml
  - webhooks.yaml
images:
  - name: hansard
    newTag: 0.5.0
