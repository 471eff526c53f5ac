# Sends absent users e-mails about unread messages. Set the mail server in settings.yaml, and put HANSARD_SMTP_PASSWORD
# in the Secret hansard-digest-keys. See docs/operate/digest.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - settings.yaml
  - digest.yaml
images:
  - name: hansard
    newTag: 0.5.0
