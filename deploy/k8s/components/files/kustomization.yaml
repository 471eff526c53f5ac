# Enables file attachments without virus scanning. For scanning, use `antivirus` or `icap` instead. Set the file store
# in settings.yaml, and put the bucket's credentials in the Secret hansard-files-keys. See
# docs/operate/workers.md#on-kubernetes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - settings.yaml
  - files.yaml
patches:
  - target: {kind: Deployment, labelSelector: app.kubernetes.io/component=router}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value:
          name: HANSARD_FILES
          valueFrom:
            configMapKeyRef: {name: hansard-scan, key: HANSARD_FILES}
images:
  - name: hansard
    newTag: 0.5.0
