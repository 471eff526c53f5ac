# People send files, which a clamd looks into before anybody can open them: docs/kubernetes.md. The ConfigMap hansard-scan says where they are kept.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../files
resources:
  - scan.yaml
patches:
  # Each file waits for the verdict.
  - target: {kind: Deployment, name: hansard-files}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/args, value: [worker, files]}
images:
  - name: hansard
    newTag: 0.3.0
