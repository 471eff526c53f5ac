# A single-site cluster. Overlays set its size and placement.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hansard
resources:
  - shared
  - site
