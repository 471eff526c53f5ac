# Makes routers fetch token signing keys from the identity provider instead of the Secret hansard-jwks. In your overlay,
# set HANSARD_JWKS to the provider's HTTPS URL, and restrict the NetworkPolicy to its addresses.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policy.yaml
patches:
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
                  - name: HANSARD_JWKS
                    $patch: delete
                volumeMounts:
                  - mountPath: /etc/hansard/jwks
                    $patch: delete
            volumes:
              - name: jwks
                $patch: delete
