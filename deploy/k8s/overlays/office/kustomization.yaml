# One of several offices, each of which has a Kubernetes cluster of its own: docs/offices-install.md. Copy it for each, and make the changes
# that the page lists.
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
      # The founders. The same in all offices, with names that are known in all of them.
      - HANSARD_SEEDS=hansard-node-boston-0.chat.example.com:7400,hansard-node-boston-1.chat.example.com:7400,hansard-node-denver-0.chat.example.com:7400,hansard-node-denver-1.chat.example.com:7400,hansard-node-bangalore-0.chat.example.com:7400,hansard-node-bangalore-1.chat.example.com:7400
      - HANSARD_BOOTSTRAP_EXPECT=6
      # The office's own nodes are reached directly, not by their load balancers.
      - HANSARD_REACH=hansard-node-boston-0.chat.example.com:7400=hansard-node-boston-0.hansard-node:7400,hansard-node-boston-1.chat.example.com:7400=hansard-node-boston-1.hansard-node:7400
      # A node waits for those of other offices that stop as well. The pods' 120 s of grace leave 30 s for the drain itself.
      - HANSARD_DRAIN_WAIT_S=90
  - name: hansard-router
    behavior: merge
    literals:
      # The same in all offices.
      - HANSARD_NODES=hansard-node-boston-0.chat.example.com:7400,hansard-node-boston-1.chat.example.com:7400,hansard-node-denver-0.chat.example.com:7400,hansard-node-denver-1.chat.example.com:7400,hansard-node-bangalore-0.chat.example.com:7400,hansard-node-bangalore-1.chat.example.com:7400
      - HANSARD_PUBLIC_URL=https://chat.example.com
      # As for the nodes.
      - HANSARD_REACH=hansard-node-boston-0.chat.example.com:7400=hansard-node-boston-0.hansard-node:7400,hansard-node-boston-1.chat.example.com:7400=hansard-node-boston-1.hansard-node:7400
      # The office's own name, by which clients tell it from the others.
      - HANSARD_ADVERTISE_GRPC=https://boston.chat.example.com:8443
      - HANSARD_ADVERTISE_WS=wss://boston.chat.example.com/v1/connect
patches:
  # The workers of whatever components are listed in this file stand in this office, too.
  - target: {kind: Deployment, name: hansard-(digest|files|push|scan|search)}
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
