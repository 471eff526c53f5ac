# Adds archiving to `backup-worker`, which it includes. Set the buckets in settings.yaml. The worker writes to them with
# the Secret hansard-backup-keys, and the nodes read them with the Secret hansard-history-keys.
# WARNING: the buckets then hold the only copy of old messages, and request ids are remembered for only 90 days. See
# docs/operate/archive.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../backup-worker
resources:
  - settings.yaml
  - network-policy.yaml
patches:
  - target: {kind: StatefulSet, labelSelector: app.kubernetes.io/component=node}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: HANSARD_HISTORY_STORES, valueFrom: {configMapKeyRef: {name: hansard-history, key: STORES}}}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: AWS_ACCESS_KEY_ID, valueFrom: {secretKeyRef: {name: hansard-history-keys, key: AWS_ACCESS_KEY_ID}}}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: AWS_SECRET_ACCESS_KEY, valueFrom: {secretKeyRef: {name: hansard-history-keys, key: AWS_SECRET_ACCESS_KEY}}}
  - target: {kind: Deployment, name: hansard-backup}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: HANSARD_HISTORY_STORES, valueFrom: {configMapKeyRef: {name: hansard-history, key: STORES}}}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: ARCHIVE, valueFrom: {configMapKeyRef: {name: hansard-history, key: ARCHIVE}}}
      - {op: add, path: /spec/template/spec/containers/0/args/-, value: --archive=$(ARCHIVE)}
      - {op: add, path: /spec/template/spec/containers/0/args/-, value: "--metrics-listen=0.0.0.0:7402"}
      - {op: add, path: /spec/template/spec/containers/0/ports, value: [{name: health, containerPort: 7402, protocol: TCP}]}
      - {op: add, path: /spec/template/metadata/annotations, value: {prometheus.io/scrape: "true", prometheus.io/port: "7402"}}
  - target: {kind: CronJob, name: hansard-backup-drill}
    patch: |
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/-
        value: {name: HANSARD_HISTORY_STORES, valueFrom: {configMapKeyRef: {name: hansard-history, key: STORES}}}
