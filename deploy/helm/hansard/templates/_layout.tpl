{{/*
Completes and checks the values. Every template calls this first. `helm upgrade --reuse-values` omits the defaults of
values that the previous chart did not have.
*/}}
{{- define "hansard.values" }}
{{- $values := .Values }}
{{- range $key, $default := fromYaml (.Files.Get "files/defaults.yaml") }}
  {{- if not (hasKey $values $key) }}{{ $_ := set $values $key $default }}
  {{- else if kindIs "map" $default }}
    {{- $section := index $values $key }}
    {{- range $name, $value := $default }}{{ if not (hasKey $section $name) }}{{ $_ := set $section $name $value }}{{ end }}{{ end }}
  {{- end }}
{{- end }}
{{- if kindIs "invalid" $values.jobs.enabled }}
  {{- $_ := set $values.jobs "enabled" (not (empty (or $values.host $values.zones $values.restore.store $values.rotation.ca $values.rotation.clusterKey))) }}
{{- else if and (not $values.jobs.enabled) (or $values.zones $values.restore.store $values.rotation.ca $values.rotation.clusterKey) }}
  {{- fail "jobs.enabled cannot be false with zones, restore or rotation" }}
{{- end }}
{{- if and $values.zones (lt (len $values.zones) 3) }}{{ fail "zones needs at least three names, because two zones cannot survive the loss of either" }}{{ end }}
{{- if and $values.rotation.clusterKey (not $values.sealed) }}{{ fail "rotation.clusterKey needs `sealed: true`" }}{{ end }}
{{- if and $values.rotation.ca $values.certManager }}{{ fail "rotation.ca cannot replace the CA of cert-manager" }}{{ end }}
{{- if gt (int ($values.backup.parts | default 1)) 1 }}{{ $_ := set $values.backup "worker" true }}{{ end }}
{{- include "hansard.checkArchive" $values }}
{{- with $values.office.name }}
  {{- if $values.zones }}{{ fail "office.name and zones exclude each other" }}{{ end }}
  {{- if $values.ingress.host }}{{ fail "office.name does not support ingress.host: use gateway.host, or the office's load balancer" }}{{ end }}
  {{- if not (and $values.host $values.office.seeds $values.office.networks) }}{{ fail "office.name needs host, office.seeds and office.networks" }}{{ end }}
  {{- $_ := set $values.workers "site" ($values.workers.site | default .) }}
{{- end }}
{{- if and (or $values.zones $values.office.name) (or $values.nodes.settings.HANSARD_SITE $values.routers.settings.HANSARD_SITE) }}
  {{- fail "HANSARD_SITE cannot be set with zones or office.name, which determine the site" }}
{{- end }}
{{- end }}

{{/* Returns the sites of this release under `all`. Each has a name, a suffix for its objects and a number of nodes. */}}
{{- define "hansard.sites" }}
{{- $values := .Values }}{{ $nodes := int $values.nodes.replicas }}{{ $sites := list }}
{{- range $index, $zone := $values.zones }}
  {{- $share := div (sub (add $nodes (len $values.zones)) (add1 $index)) (len $values.zones) }}
  {{- $sites = append $sites (dict "name" $zone "suffix" (printf "-%c" (add 97 $index)) "nodes" $share) }}
{{- end }}
{{- with $values.office.name }}{{ $sites = list (dict "name" . "suffix" (print "-" .) "nodes" $nodes) }}{{ end }}
{{- toYaml (dict "all" ($sites | default (list (dict "name" "main" "suffix" "" "nodes" $nodes)))) }}
{{- end }}

{{/* Returns the addresses of the initial nodes. They must not change when nodes are added. */}}
{{- define "hansard.seeds" }}
{{- $values := .Values }}{{ $seeds := list }}
{{- if $values.office.name }}
  {{- range $office, $count := $values.office.seeds }}
    {{- range until (int $count) }}{{ $seeds = append $seeds (printf "hansard-node-%s-%d.%s:7400" $office . $values.host) }}{{ end }}
  {{- end }}
{{- else if $values.zones }}
  {{- if lt (int $values.nodes.replicas) (len $values.zones) }}{{ fail "nodes.replicas must be at least the number of zones" }}{{ end }}
  {{- range (fromYaml (include "hansard.sites" .)).all }}{{ $seeds = append $seeds (printf "hansard-node%s-0.hansard-node:7400" .suffix) }}{{ end }}
{{- else }}
  {{- range until 3 }}{{ $seeds = append $seeds (printf "hansard-node-%d.hansard-node:7400" .) }}{{ end }}
{{- end }}
{{- join "," $seeds }}
{{- end }}

{{/* Returns the setting with which an office's processes bypass the load balancers of its own nodes. */}}
{{- define "hansard.reach" }}
{{- $mappings := list }}
{{- range until (int .Values.nodes.replicas) }}
  {{- $pod := printf "hansard-node-%s-%d" $.Values.office.name . }}
  {{- $mappings = append $mappings (printf "%s.%s:7400=%s.hansard-node:7400" $pod $.Values.host $pod) }}
{{- end }}
{{- join "," $mappings }}
{{- end }}

{{/* Renders one object from deploy/k8s, or a copy of it for each site. Arguments: as for `hansard.object`. */}}
{{- define "hansard.objects" }}
{{- $root := index . 0 }}{{ $values := $root.Values }}{{ $yaml := include "hansard.object" . }}{{ $source := fromYaml (index . 1) }}
{{- $isPerSite := has (print $source.kind " " $source.metadata.name) (list "StatefulSet hansard-node" "Deployment hansard-router" "HorizontalPodAutoscaler hansard-router") }}
{{- if and $isPerSite (or $values.zones $values.office.name) }}
{{- range $site := (fromYaml (include "hansard.sites" $root)).all }}
  {{- $object := fromYaml $yaml }}{{ $spec := $object.spec }}
  {{- $_ := set $object.metadata "name" (print $object.metadata.name $site.suffix) }}
  {{- if $spec.scaleTargetRef }}{{ $_ := set $spec.scaleTargetRef "name" $object.metadata.name }}
  {{- else }}{{ include "hansard.site" (list $values $site $object) }}{{ end }}
---
{{ toYaml $object }}
{{- end }}
{{- else }}
---
{{ $yaml }}
{{- end }}
{{- end }}

{{/* Assigns the nodes or the routers to a zone or an office. Arguments: the values, the site and the workload. */}}
{{- define "hansard.site" }}
{{- $values := index . 0 }}{{ $site := index . 1 }}{{ $object := index . 2 }}
{{- $spec := $object.spec }}{{ $pod := $spec.template.spec }}{{ $hasNodes := eq $object.kind "StatefulSet" }}
{{- range (first $pod.containers).env }}
  {{- if eq .name "HANSARD_SITE" }}{{ $_ := set . "value" $site.name }}{{ end }}
  {{- if and (eq .name "HANSARD_ADVERTISE") $values.office.name }}{{ $_ := set . "value" (printf "$(HANSARD_NAME).%s:7400" $values.host) }}{{ end }}
{{- end }}
{{- if $values.zones }}
  {{- range list $object.metadata.labels $spec.selector.matchLabels $spec.template.metadata.labels }}{{ $_ := set . "hansard.internal/site" $site.name }}{{ end }}
  {{- $_ := set $pod "nodeSelector" (merge (dict "topology.kubernetes.io/zone" $site.name) ($pod.nodeSelector | default dict)) }}
  {{- /* The StatefulSets would otherwise update simultaneously. The Job hansard-roll replaces their pods. */}}
  {{- if $hasNodes }}{{ $_ := set $spec "replicas" $site.nodes }}{{ $_ := set $spec "updateStrategy" (dict "type" "OnDelete") }}{{ end }}
{{- else if $hasNodes }}
  {{- /* Allows for HANSARD_SHUTDOWN_WAIT, and then for the usual shutdown. */}}
  {{- $_ := set $pod "terminationGracePeriodSeconds" 300 }}
{{- end }}
{{- end }}
