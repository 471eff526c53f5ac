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
{{- range $key, $value := fromYaml (include "hansard.derived" (list (index . 0) $part $settings)) }}
  {{- if has (dig $key "absent" $settings) (list "absent" "https://login.example.com" "https://hansard.example.com") }}{{ $_ := set $settings $key $value }}{{ end }}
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

{{/*
Returns the settings that follow from the layout and the host name. They replace those that are absent or still have
their example value. Arguments: the root context, `nodes` or `routers`, and the explicit settings.
*/}}
{{- define "hansard.derived" }}
{{- $root := index . 0 }}{{ $values := $root.Values }}{{ $explicit := index . 2 }}
{{- $seeds := include "hansard.seeds" $root }}{{ $office := $values.office.name }}
{{- if $office }}
HANSARD_REACH: {{ include "hansard.reach" $root | quote }}
{{- end }}
{{- if eq (index . 1) "nodes" }}
HANSARD_SEEDS: {{ quote $seeds }}
HANSARD_BOOTSTRAP_EXPECT: {{ len (splitList "," $seeds) | quote }}
{{- if $office }}
HANSARD_SHUTDOWN_WAIT: 3m
{{- end }}
{{- if $values.loadTest.enabled }}
HANSARD_FOR_LOAD_TESTS: "true"
{{- end }}
{{- else }}
HANSARD_NODES: {{ quote $seeds }}
{{- with $values.host }}
{{- if not (or $explicit.HANSARD_OIDC_CLIENT_ID (hasPrefix "http" (get $explicit "HANSARD_JWKS"))) }}
HANSARD_ISSUER: https://{{ . }}
{{- end }}
{{- if not (or $explicit.HANSARD_OIDC_CLIENT_ID $explicit.HANSARD_LDAP_URLS) }}
HANSARD_PASSWORDS: "true"
{{- end }}
{{- if $office }}
HANSARD_PUBLIC_URL: https://{{ . }}
HANSARD_ADVERTISE_GRPC: https://{{ $office }}.{{ . }}{{ if not (or $values.gateway.host $values.tlsAtIngress) }}:8443{{ end }}
HANSARD_ADVERTISE_WS: wss://{{ $office }}.{{ . }}/v1/connect
{{- else if $values.ingress.host }}
HANSARD_ADVERTISE_GRPC: https://{{ $values.ingress.grpcHost | default (print "grpc." $values.ingress.host) }}
{{- else }}
HANSARD_ADVERTISE_GRPC: https://{{ . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Settings that cannot be overridden, each with the reason. */}}
{{- define "hansard.fixed" }}
HANSARD_NAME: each pod has its own name
HANSARD_METRICS_LISTEN: probes and scrapes depend on this port
{{- if eq . "nodes" }}
HANSARD_DATA: the data volume is mounted at a fixed path
HANSARD_LISTEN: Services and NetworkPolicies depend on this port
HANSARD_ARCHIVE: the backup worker archives. Set archive.enabled
HANSARD_HISTORY_STORES: drills and restores need the stores too. Set archive.stores
HANSARD_HISTORY_CACHE_BYTES: set archive.cacheMiB
{{- else }}
HANSARD_GRPC_LISTEN: Services and NetworkPolicies depend on this port
HANSARD_WS_LISTEN: Services and NetworkPolicies depend on this port
HANSARD_OIDC_CLIENT_SECRET: it is a secret. Store it under this key in the Secret hansard-sign-in
HANSARD_LDAP_PASSWORD: it is a secret. Store it under this key in the Secret hansard-sign-in
{{- end }}
{{- end }}
