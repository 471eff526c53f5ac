# Phones and desktops with no page open are notified: docs/push.md. The Secret hansard-push-keys has vapid.key, and HANSARD_PROXY if there is a proxy.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - settings.yaml
  - push.yaml
images:
  - name: hansard
    newTag: 0.3.0
