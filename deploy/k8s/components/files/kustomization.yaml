# People send files, which anybody who sees the message can open at once: nobody looks into them for viruses. With a scanner use `antivirus` or `icap` in the
# place of this. settings.yaml says where files are kept, for routers as well; the keys of a bucket are in the Secret hansard-files-keys: docs/kubernetes.md.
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
    newTag: 0.3.0
