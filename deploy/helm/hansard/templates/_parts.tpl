{{/*
Runs a worker in parts, if its values ask for more than one. Its Deployment then becomes a StatefulSet, in
which each pod's ordinal is its part. Arguments: the root context and the object.
*/}}
{{- define "hansard.parts" }}
{{- $values := (index . 0).Values }}{{ $object := index . 1 }}{{ $name := $object.metadata.name }}
{{- $worker := trimPrefix "hansard-" $name }}
{{- $section := get (dict "search" $values.search "scan" $values.antivirus "push" $values.push "webhooks" $values.webhooks "digest" $values.digest "backup" $values.backup) $worker | default dict }}
{{- /* `helm upgrade --reuse-values` from a chart without parts leaves the value unset. */}}
{{- $parts := int ($section.parts | default 1) }}
{{- if gt $parts 1 }}
  {{- $template := $object.spec.template }}{{ $pod := $template.spec }}{{ $container := first $pod.containers }}
  {{- $ordinal := dict "fieldRef" (dict "fieldPath" "metadata.labels['apps.kubernetes.io/pod-index']") }}
  {{- $_ := set $container "env" (append $container.env (dict "name" "ORDINAL" "valueFrom" $ordinal)) }}
  {{- $_ := set $container "args" (append $container.args (printf "--part=$(ORDINAL)/%d" $parts)) }}
  {{- $spec := dict "serviceName" $name "replicas" $parts "podManagementPolicy" "Parallel" "updateStrategy" (dict "type" "RollingUpdate") }}
  {{- $_ := set $spec "selector" (dict "matchLabels" $template.metadata.labels) }}{{ $_ := set $spec "template" $template }}
  {{- if eq $worker "search" }}
    {{- $claim := dict "accessModes" (list "ReadWriteOnce") "resources" (dict "requests" dict) }}
    {{- include "hansard.claim" (list $claim $section) }}
    {{- $_ := set $spec "volumeClaimTemplates" (list (dict "metadata" (dict "name" "index") "spec" $claim)) }}
    {{- /* Erasures do not reach the index of a removed part, so its volume must not outlive it. */}}
    {{- $_ := set $spec "persistentVolumeClaimRetentionPolicy" (dict "whenDeleted" "Delete" "whenScaled" "Delete") }}
    {{- $volumes := list }}{{ range $pod.volumes }}{{ if ne .name "index" }}{{ $volumes = append $volumes . }}{{ end }}{{ end }}
    {{- $_ := set $pod "volumes" $volumes }}
  {{- end }}
  {{- $_ := set $object "apiVersion" "apps/v1" }}{{ $_ := set $object "kind" "StatefulSet" }}{{ $_ := set $object "spec" $spec }}
{{- end }}
{{- end }}
