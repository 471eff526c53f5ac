# People find what was said: docs/search.md. One index serves all sites, one in each is quicker; it is made anew from the record whenever it is lost.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - search.yaml
images:
  - name: hansard
    newTag: 0.3.0
