{{- /* The Jobs that do what a template cannot. See docs/operate/kubernetes-reference.md#jobs. */}}
{{- include "hansard.values" . }}
{{- $values := .Values }}{{ $office := $values.office.name }}
{{- $hook := dict "helm.sh/hook-delete-policy" "before-hook-creation" "helm.sh/hook-output-log-policy" "hook-succeeded,hook-failed" }}
{{- if $values.jobs.enabled }}

{{- $sets := list }}{{ range (fromYaml (include "hansard.sites" .)).all }}{{ $sets = append $sets (print "hansard-node" .suffix) }}{{ end }}
{{- $flags := list (print "--stateful-sets=" (join "," $sets)) (print "--storage=" $values.nodes.storage) }}
{{- with $values.zones }}{{ $flags = append $flags (print "--zones=" (join "," .)) }}{{ end }}
{{- if not (or $values.sealed (contains "HANSARD_CLUSTER_KEY" (toJson $values.nodes))) }}{{ $flags = append $flags "--unencrypted" }}{{ end }}
{{- $creates := and $values.host $values.jobs.createSecrets }}{{ $certificates := list }}
{{- if $creates }}
  {{- $names := list $values.host }}
  {{- with $office }}{{ $names = append $names (print . "." $values.host) }}{{ end }}
  {{- with $values.ingress.host }}{{ $names = append $names ($values.ingress.grpcHost | default (print "grpc." .)) }}{{ end }}
  {{- if $values.loadTest.enabled }}{{ $names = append $names "hansard-router" }}{{ end }}
  {{- $certificates = list (print "--public=" (join "," $names)) }}
  {{- if not $values.certManager }}{{ $certificates = append $certificates "--internal" }}{{ end }}
  {{- with $office }}{{ $certificates = append $certificates (print "--office=" .) }}{{ end }}
  {{- $flags = concat $flags $certificates }}
  {{- $routers := fromYaml (include "hansard.settings" (list . "routers")) }}
  {{- if or (not (hasKey $routers "HANSARD_JWKS")) (hasPrefix "/etc/hansard/jwks/" (get $routers "HANSARD_JWKS")) }}{{ $flags = append $flags "--jwks" }}{{ end }}
  {{- if $values.sealed }}{{ $flags = append $flags "--cluster-key" }}{{ end }}
  {{- if and $office (not $values.office.createKeys) }}{{ $flags = append $flags "--shared-keys" }}{{ end }}
{{- end }}
{{- /* An office must not change the keys that it shares, so its counters only restart pods. */}}
{{- $caRotation := list }}
{{- if not $office }}
  {{- with int $values.rotation.ca }}{{ $caRotation = list (print "--ca-rotation=" .) }}{{ end }}
  {{- with int $values.rotation.clusterKey }}{{ $flags = append $flags (print "--key-rotation=" .) }}{{ end }}
{{- end }}
{{- $flags = concat $flags $caRotation }}
{{- $before := "pre-install,pre-upgrade,pre-rollback" }}
{{- if $values.restore.store }}
{{- $flags = append $flags (print "--restore=" (include "hansard.restore" .)) }}
{{- $policy := fromYaml (last (splitList "\n---\n" (.Files.Get "files/restore.yaml"))) }}
{{- $_ := set $policy.metadata "namespace" .Release.Namespace }}
{{- $_ := set $policy.metadata "annotations" (dict "helm.sh/hook" $before "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation") }}
---
{{ toYaml $policy }}
{{- end }}
{{- include "hansard.access" (list . "hansard-prepare" $before (include "hansard.rules.prepare" (list $sets $creates $values.restore.store))) }}
---
apiVersion: batch/v1
kind: Job
metadata: {{ include "hansard.jobMetadata" (list . "hansard-prepare" (merge (dict "helm.sh/hook" $before) $hook)) }}
spec:
  {{- include "hansard.commandJob" (list . "prepare" $flags) | nindent 2 }}

{{- if or $values.zones $caRotation }}
{{- /* This access is not a hook, so that the Job can finish after Helm has stopped waiting for it. */}}
{{- include "hansard.access" (list . "hansard-roll" "" (include "hansard.rules.roll" $caRotation)) }}
---
apiVersion: batch/v1
kind: Job
metadata: {{ include "hansard.jobMetadata" (list . "hansard-roll" (merge (dict "helm.sh/hook" "post-upgrade,post-rollback") $hook)) }}
spec:
  {{- include "hansard.commandJob" (list . "roll" $caRotation) | nindent 2 }}
{{- end }}

{{- if $creates }}
{{- include "hansard.access" (list . "hansard-renew" "" (include "hansard.rules.renew" .)) }}
---
apiVersion: batch/v1
kind: CronJob
metadata: {{ include "hansard.jobMetadata" (list . "hansard-renew" dict) }}
spec:
  schedule: "17 4 * * *"
  concurrencyPolicy: Replace
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      {{- include "hansard.commandJob" (list . "renew" $certificates) | nindent 6 }}
{{- end }}

{{- include "hansard.access" (list . "hansard-check" "" (include "hansard.rules.check" .)) }}
---
apiVersion: v1
kind: Pod
metadata:
  name: hansard-check
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: job, app.kubernetes.io/part-of: check}
  annotations: {helm.sh/hook: test, helm.sh/hook-delete-policy: before-hook-creation}
spec:
  {{- include "hansard.commandPod" (list . "check" list) | nindent 2 }}
{{- end }}
