# One of several offices, each of which has a Kubernetes cluster of its own: docs/offices-install.md. Copy it for each, with the office's name in the place of `boston`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hansard
resources:
  - ../../base/shared
  - site
  - between.yaml
configMapGenerator:
  # The same in all offices, with names that are known in all of them.
  - name: hansard-node
    behavior: merge
    literals:
      - HANSARD_SEEDS=hansard-node-boston-0.chat.example.com:7400,hansard-node-denver-0.chat.example.com:7400,hansard-node-bangalore-0.chat.example.com:7400
  - name: hansard-router
    behavior: merge
    literals:
      - HANSARD_NODES=hansard-node-boston-0.chat.example.com:7400,hansard-node-denver-0.chat.example.com:7400,hansard-node-bangalore-0.chat.example.com:7400
      - HANSARD_ADVERTISE_GRPC=https://boston.chat.example.com
