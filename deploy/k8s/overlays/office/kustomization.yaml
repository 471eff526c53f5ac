# One office with its own Kubernetes cluster. Copy this overlay for each office, and adapt it as described in
# docs/operate/offices/install.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hansard
resources:
  - ../../base/shared
  - site
  - between.yaml
  - people.yaml
configMapGenerator:
  - name: hansard-node
    behavior: merge
    literals:
      # The initial nodes. Use the same list in all offices, with host names that resolve in all of them.
      - HANSARD_SEEDS=hansard-node-boston-0.chat.example.com:7400,hansard-node-boston-1.chat.example.com:7400,hansard-node-denver-0.chat.example.com:7400,hansard-node-denver-1.chat.example.com:7400,hansard-node-bangalore-0.chat.example.com:7400,hansard-node-bangalore-1.chat.example.com:7400
      - HANSARD_BOOTSTRAP_EXPECT=6
      # Connects to this office's nodes directly, bypassing their load balancers.
      - HANSARD_REACH=hansard-node-boston-0.chat.example.com:7400=hansard-node-boston-0.hansard-node:7400,hansard-node-boston-1.chat.example.com:7400=hansard-node-boston-1.hansard-node:7400
      # A stopping node waits for nodes that are restarting in other offices. This leaves 30 s of the 120 s grace period
      # for its own shutdown.
      - HANSARD_DRAIN_WAIT_S=90
  - name: hansard-router
    behavior: merge
    literals:
      # Use the same list in all offices.
      - HANSARD_NODES=hansard-node-boston-0.chat.example.com:7400,hansard-node-boston-1.chat.example.com:7400,hansard-node-denver-0.chat.example.com:7400,hansard-node-denver-1.chat.example.com:7400,hansard-node-bangalore-0.chat.example.com:7400,hansard-node-bangalore-1.chat.example.com:7400
      - HANSARD_PUBLIC_URL=https://chat.example.com
      # Use the same value as for the nodes.
      - HANSARD_REACH=hansard-node-boston-0.chat.example.com:7400=hansard-node-boston-0.hansard-node:7400,hansard-node-boston-1.chat.example.com:7400=hansard-node-boston-1.hansard-node:7400
      # This office's own host name, which lets clients distinguish it from the other offices.
      - HANSARD_ADVERTISE_GRPC=https://boston.chat.example.com:8443
      - HANSARD_ADVERTISE_WS=wss://boston.chat.example.com/v1/connect
patches:
  # Assigns the workers of any components listed in this file to this office.
  - target: {kind: Deployment, name: hansard-(digest|files|push|scan|search|webhooks)}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: HANSARD_SITE, value: boston}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: HANSARD_REACH, valueFrom: {configMapKeyRef: {name: hansard-node, key: HANSARD_REACH}}}
  - target: {kind: CronJob, name: hansard-backup}
    patch: |
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/-
        value: {name: HANSARD_SITE, value: boston}
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/-
        value: {name: HANSARD_REACH, valueFrom: {configMapKeyRef: {name: hansard-node, key: HANSARD_REACH}}}
  # Once a shard is confined, the drill must know which shards this office may restore.
  - target: {kind: CronJob, name: hansard-backup-drill}
    patch: |
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/-
        value: {name: HANSARD_SITE, value: boston}
