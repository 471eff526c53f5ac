# Enables file attachments, which your own ICAP or clamd server scans before users can open them. Set HANSARD_SCANNER
# and the file store in the ConfigMap hansard-scan. See docs/operate/workers.md#on-kubernetes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../antivirus
resources:
  - network-policy.yaml
patches:
  - target: {kind: ConfigMap, name: hansard-scan}
    patch: |
      - {op: add, path: /data/HANSARD_SCANNER, value: icap://scanner.example.com:1344/avscan}
  # The files worker rejects HANSARD_SCANNER as an unknown setting, so it must not import the whole ConfigMap.
  - target: {kind: Deployment, name: hansard-files}
    patch: |
      - {op: remove, path: /spec/template/spec/containers/0/envFrom}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: HANSARD_FILES, valueFrom: {configMapKeyRef: {name: hansard-scan, key: HANSARD_FILES}}}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: HANSARD_NODES, valueFrom: {configMapKeyRef: {name: hansard-scan, key: HANSARD_NODES}}}
  # Removes the bundled clamd.
  - patch: '{$patch: delete, apiVersion: v1, kind: ConfigMap, metadata: {name: hansard-clamd, namespace: hansard}}'
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: hansard-scan
        namespace: hansard
      spec:
        template:
          spec:
            initContainers:
              - {name: first-signatures, $patch: delete}
            containers:
              - {name: clamd, $patch: delete}
              - {name: freshclam, $patch: delete}
              - name: scan
                env:
                  - {name: HANSARD_SCANNER, $patch: delete}
                volumeMounts:
                  - {mountPath: /run/clamav, $patch: delete}
            volumes:
              - {name: clamd, $patch: delete}
              - {name: signatures, $patch: delete}
              - {name: socket, $patch: delete}
              - {name: scratch, $patch: delete}
