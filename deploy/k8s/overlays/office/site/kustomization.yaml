apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hansard
# Keeps node names unique across offices.
nameSuffix: -boston
resources:
  - ../../../base/site
patches:
  - target: {kind: StatefulSet, name: hansard-node}
    patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: hansard-node
      spec:
        # Each replica needs a Service in between.yaml and an entry in HANSARD_REACH.
        replicas: 2
        template:
          spec:
            containers:
              - name: node
                env:
                  # A patch moves its variables to the front, and a variable can refer only to earlier ones.
                  - {name: HANSARD_NAME}
                  - {name: HANSARD_SITE, value: boston}
                  - {name: HANSARD_ADVERTISE, value: $(HANSARD_NAME).chat.example.com:7400}
  - target: {kind: Deployment, name: hansard-router}
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: hansard-router
      spec:
        template:
          spec:
            containers:
              - name: router
                env:
                  - {name: HANSARD_SITE, value: boston}
