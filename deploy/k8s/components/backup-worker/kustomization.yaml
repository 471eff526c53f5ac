# Like `backup`, but a worker takes the backups instead of a CronJob. This is the recommended way to back up. See
# docs/operate/backup.md#on-kubernetes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../backup
resources:
  - worker.yaml
patches:
  - patch: '{$patch: delete, apiVersion: batch/v1, kind: CronJob, metadata: {name: hansard-backup, namespace: hansard}}'
images:
  - name: hansard
    newTag: 0.5.0
