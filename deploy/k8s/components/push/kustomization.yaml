# Enables push notifications. Put vapid.key, and HANSARD_PROXY if you use a proxy, in the Secret hansard-push-keys. See
# docs/operate/push.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - settings.yaml
  - push.yaml
images:
  - name: hansard
    newTag: 0.5.0
