# Scales routers with load. Use it with `base/site`. The autoscaler then controls the Deployment's replica count.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - autoscaler.yaml
patches:
  - target: {kind: Deployment, name: hansard-router}
    patch: |
      - op: remove
        path: /spec/replicas
