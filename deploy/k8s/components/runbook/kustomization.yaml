# Sets the runbook links of the alerts. Copy this folder into your overlay, and list it after `components/monitoring`.
# Set `address` to the URL at which you publish docs/runbook.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configMapGenerator:
  - name: hansard-runbook
    options:
      # Used only by the replacement below, and never applied to the cluster.
      annotations: {config.kubernetes.io/local-config: "true"}
    literals:
      - address=https://docs.example.com/hansard/runbook
replacements:
  - source: {kind: ConfigMap, name: hansard-runbook, fieldPath: data.address}
    targets:
      - select: {kind: PrometheusRule, name: hansard}
        fieldPaths: [spec.groups.*.rules.*.annotations.runbook_url]
        # Replaces the part of the URL before the alert's name, which always starts with "Hansard".
        options: {delimiter: /Hansard}
