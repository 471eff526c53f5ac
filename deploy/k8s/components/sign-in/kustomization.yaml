# Enables sign-in with OIDC, LDAP or Hansard passwords, without `jwks.json`. Put HANSARD_OIDC_CLIENT_SECRET and
# HANSARD_LDAP_PASSWORD in the Secret hansard-sign-in. Its keys are also mounted as files in /etc/hansard/sign-in, so it
# can hold a CA for HANSARD_JWKS_CA or HANSARD_LDAP_CA. See docs/operate/install-kubernetes.md#configure-sign-in.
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
                  - {name: sign-in, mountPath: /etc/hansard/sign-in, readOnly: true}
            volumes:
              - name: jwks
                $patch: delete
              - name: sign-in
                secret:
                  secretName: hansard-sign-in
                  defaultMode: 0440
                  optional: true
