# Enables file attachments, which a bundled clamd scans before users can open them. Set the file store in the ConfigMap
# hansard-scan. See docs/operate/workers.md#on-kubernetes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../files
resources:
  - scan.yaml
patches:
  # Blocks each file until it has been scanned.
  - target: {kind: Deployment, name: hansard-files}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/args, value: [worker, files]}
images:
  - name: hansard
    newTag: 0.5.0
