# A backup every five minutes, and each week a drill that restores one and compares. settings.yaml says where they are kept; the keys of
# a bucket are in the Secret hansard-backup-keys.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - settings.yaml
  - backup.yaml
images:
  - name: hansard
    newTag: 0.3.0
