# The resources of one site: nodes, their volumes, and routers.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hansard
resources:
  - node.yaml
  - router.yaml
images:
  - name: hansard
    newTag: 0.5.0
