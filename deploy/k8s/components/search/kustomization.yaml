# Enables search. One index can serve all sites, but one per site is faster. A lost index is rebuilt from the audit log.
# See docs/operate/search.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - search.yaml
images:
  - name: hansard
    newTag: 0.5.0
