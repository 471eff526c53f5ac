# People who are away are told by e-mail that something waits: docs/digest.md. settings.yaml says by which mail server; its password is HANSARD_SMTP_PASSWORD in the
# Secret hansard-digest-keys.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - settings.yaml
  - digest.yaml
images:
  - name: hansard
    newTag: 0.3.0
