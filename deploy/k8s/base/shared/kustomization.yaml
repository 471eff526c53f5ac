# Resources shared by all sites of a cluster.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hansard
resources:
  - namespace.yaml
  - priority.yaml
  - service-accounts.yaml
  - services.yaml
  - disruption.yaml
  - network/default-deny.yaml
  - network/node.yaml
  - network/router.yaml
# The ConfigMaps are generated, so changing a setting renames them and triggers a rollout. Each key is a setting of
# `hansard node` or `hansard router`. Override keys in an overlay with `behavior: merge`.
configMapGenerator:
  - name: hansard-node
    options:
      labels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: node}
    literals:
      # Must be the same on every node. The cluster bootstraps only when all seeds report empty disks.
      - HANSARD_SEEDS=hansard-node-0.hansard-node:7400,hansard-node-1.hansard-node:7400,hansard-node-2.hansard-node:7400
      - HANSARD_BOOTSTRAP_EXPECT=3
      - HANSARD_SHARDS=12
  - name: hansard-router
    options:
      labels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: router}
    literals:
      - HANSARD_NODES=hansard-node-0.hansard-node:7400,hansard-node-1.hansard-node:7400,hansard-node-2.hansard-node:7400
      # The required issuer and audience of tokens. The keys are in `jwks.json` in the Secret hansard-jwks.
      - HANSARD_ISSUER=https://login.example.com
      - HANSARD_AUDIENCE=hansard
      # The address that clients reconnect to. Use your load balancer's address, not a pod's.
      - HANSARD_ADVERTISE_GRPC=https://hansard.example.com
  # Alert rules as a plain rule file. With the Prometheus operator, use `components/monitoring` instead.
  - name: hansard-alerts
    options:
      disableNameSuffixHash: true
      labels: {app.kubernetes.io/name: hansard, prometheus_rule: "1"}
    files:
      - hansard.rules.yaml=alerts.yaml
