{{/* Formats a setting as an environment variable value. */}}
{{- define "hansard.text" }}
{{- if kindIs "float64" . }}{{ printf "%.0f" . }}{{ else if kindIs "slice" . }}{{ join "," . }}{{ else }}{{ toString . }}{{ end }}
{{- end }}

{{/* Returns the explicit and derived settings as a map. Arguments: the root context, and `nodes` or `routers`. */}}
{{- define "hansard.settings" }}
{{- $values := (index . 0).Values }}{{ $part := index . 1 }}{{ $settings := dict }}
{{- range $key, $value := (index $values $part).settings }}
  {{- $refused := get (fromYaml (include "hansard.fixed" $part)) $key }}
  {{- if $refused }}{{ fail (printf "%s.settings.%s cannot be set: %s" $part $key $refused) }}{{ end }}
  {{- $_ := set $settings $key (include "hansard.text" $value) }}
{{- end }}
{{- if eq $part "routers" }}
  {{- with $values.antivirus.files }}
    {{- if ne . (get $settings "HANSARD_FILES" | default .) }}{{ fail "routers.settings.HANSARD_FILES differs from antivirus.files: routers and workers must share a store, so set only antivirus.files" }}{{ end }}
    {{- $_ := set $settings "HANSARD_FILES" . }}
  {{- end }}
  {{- with $values.antivirus.siteFiles }}{{ $_ := set $settings "HANSARD_SITE_FILES" (join "," .) }}{{ end }}
  {{- with $values.gateway.host | default $values.ingress.host }}
    {{- if not (hasKey $settings "HANSARD_PUBLIC_URL") }}{{ $_ := set $settings "HANSARD_PUBLIC_URL" (printf "https://%s" .) }}{{ end }}
  {{- end }}
  {{- /* No JWKS is needed with OIDC, which discovers the keys, or with only LDAP or passwords (the issuer is empty or the example). */}}
  {{- $noIssuer := and (or $settings.HANSARD_LDAP_URLS (eq (get $settings "HANSARD_PASSWORDS") "true")) (has (get $settings "HANSARD_ISSUER") (list "" "https://login.example.com")) }}
  {{- if and (not (hasKey $settings "HANSARD_JWKS")) (or $settings.HANSARD_OIDC_CLIENT_ID $noIssuer) }}
    {{- $_ := set $settings "HANSARD_JWKS" "" }}
    {{- if not $settings.HANSARD_OIDC_CLIENT_ID }}{{ $_ := set $settings "HANSARD_ISSUER" "" }}{{ end }}
  {{- end }}
{{- end }}
{{- toYaml $settings }}
{{- end }}

{{/* Settings that cannot be overridden, each with the reason. */}}
{{- define "hansard.fixed" }}
HANSARD_NAME: each pod has its own name
HANSARD_METRICS_LISTEN: probes and scrapes depend on this port
{{- if eq . "nodes" }}
HANSARD_DATA: the data volume is mounted at a fixed path
HANSARD_LISTEN: Services and NetworkPolicies depend on this port
{{- else }}
HANSARD_GRPC_LISTEN: Services and NetworkPolicies depend on this port
HANSARD_WS_LISTEN: Services and NetworkPolicies depend on this port
HANSARD_OIDC_CLIENT_SECRET: it is a secret. Store it under this key in the Secret hansard-sign-in
HANSARD_LDAP_PASSWORD: it is a secret. Store it under this key in the Secret hansard-sign-in
{{- end }}
{{- end }}
