# Installs a PodMonitor and alert rules for the Prometheus operator (kube-prometheus-stack), and dashboards for
# Grafana's sidecar. Add the labels that your Prometheus and Grafana select.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - pod-monitor.yaml
  - rules.yaml
configMapGenerator:
  - name: hansard-dashboards
    namespace: hansard
    options:
      disableNameSuffixHash: true
      labels: {app.kubernetes.io/name: hansard, grafana_dashboard: "1"}
    files:
      - dashboards/hansard.json
      - dashboards/hansard-nodes.json
      - dashboards/hansard-offices.json
