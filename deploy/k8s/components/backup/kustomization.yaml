# Takes a backup every five minutes, and tests a restore every week. Set the store in settings.yaml, and put the
# bucket's credentials in the Secret hansard-backup-keys.
# WARNING: backups are encrypted only if the nodes have a cluster key, and then cannot be restored without it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - settings.yaml
  - backup.yaml
images:
  - name: hansard
    newTag: 0.5.0
