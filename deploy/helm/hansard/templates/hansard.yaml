{{- /* Renders the base manifests from `files`, and the components that the values enable. */}}
{{- include "hansard.values" . }}
{{- $plain := dict }}
{{- if or .Values.tlsAtIngress .Values.gateway.host .Values.ingress.host }}
  {{- range splitList "\n---\n" (.Files.Get "files/tls-at-ingress.yaml") }}
    {{- $object := fromYaml . }}{{ $_ := set $plain (printf "%s %s" $object.kind $object.metadata.name) . }}
  {{- end }}
{{- end }}
{{- range splitList "\n---\n" (.Files.Get "files/base.yaml") }}
{{- $object := fromYaml . }}
{{- if or $.Values.priorityClasses (ne $object.kind "PriorityClass") }}
{{- include "hansard.objects" (list $ (get $plain (printf "%s %s" $object.kind $object.metadata.name) | default .)) }}
{{- end }}
{{- end }}
{{- $settings := fromYaml (include "hansard.settings" (list . "routers")) }}
{{- $outside := or $settings.HANSARD_OIDC_CLIENT_ID $settings.HANSARD_LDAP_URLS (hasPrefix "http" (get $settings "HANSARD_JWKS")) (and (not .Values.antivirus.files) (hasPrefix "s3:" (get $settings "HANSARD_FILES"))) }}
{{- $parts := dict "backup" .Values.backup.store "search" .Values.search.enabled "digest" .Values.digest.settings "push" .Values.push.settings }}
{{- $parts = merge $parts (dict "sign-in" $outside "gateway" .Values.gateway.host "ingress" .Values.ingress.host) }}
{{- $parts = merge $parts (dict "cert-manager" .Values.certManager "router-hpa" .Values.routers.maxReplicas) }}
{{- $parts = merge $parts (dict "backup-worker" (and .Values.backup.store .Values.backup.worker) "archive" (contains "s3://" (join "," .Values.archive.stores))) }}
{{- /* `helm upgrade --reuse-values` from a chart without webhooks leaves the section unset. */}}
{{- $_ := set $parts "webhooks" (get (.Values.webhooks | default dict) "settings") }}
{{- $scanner := .Values.antivirus.scanner }}
{{- if not (regexMatch "^(clamd|none|(icap|clamd)://.+)$" $scanner) }}{{ fail (printf "invalid antivirus.scanner %q: expected clamd, none, icap://HOST:1344/SERVICE or clamd://HOST:3310" $scanner) }}{{ end }}
{{- $_ := set $parts (get (dict "clamd" "antivirus" "none" "files") $scanner | default "icap") .Values.antivirus.files }}
{{- range $part, $wanted := $parts }}
{{- if $wanted }}
{{- range splitList "\n---\n" ($.Files.Get (printf "files/%s.yaml" $part)) }}
{{- $object := fromYaml . }}
{{- $isOtherOfficesCa := and $.Values.office.name (not $.Values.office.createKeys) (eq $object.kind "Certificate") $object.spec.isCA }}
{{- $isReplacedByWorker := and $.Values.backup.worker (eq $object.kind "CronJob") (eq $object.metadata.name "hansard-backup") }}
{{- if not (or $isOtherOfficesCa $isReplacedByWorker) }}
{{- include "hansard.objects" (list $ .) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- range $part, $component := dict "nodes" "node" "routers" "router" "workers" "worker" }}
{{- with (index $.Values $part).egress }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-{{ $component }}-own
  namespace: {{ $.Release.Namespace }}
  labels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: {{ $component }}}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: {{ $component }}}
  policyTypes: [Egress]
  egress: {{ toJson . }}
{{- end }}
{{- end }}
{{- if .Values.monitoring }}
---
{{ .Files.Get "files/pod-monitor.yaml" }}
---
{{ .Files.Get "files/rules.yaml" | replace "https://docs.example.com/hansard/runbook/" (printf "%s/" (trimSuffix "/" .Values.runbookUrl)) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: hansard-dashboards
  labels: {app.kubernetes.io/name: hansard, grafana_dashboard: "1"}
data:
{{ (.Files.Glob "files/*.json").AsConfig | indent 2 }}
{{- end }}
