{{/* Applies the values to one object from deploy/k8s. Arguments: the root context and the object's YAML. */}}
{{- define "hansard.object" -}}
{{- $root := index . 0 }}{{ $values := $root.Values }}{{ $object := fromYaml (index . 1) }}
{{- $kind := $object.kind }}{{ $name := $object.metadata.name }}{{ $spec := $object.spec | default dict }}
{{- if ne $kind "PriorityClass" }}{{ $_ := set $object.metadata "namespace" $root.Release.Namespace }}{{ end }}
{{- $part := get (dict "node" "nodes" "router" "routers") (index $object.metadata.labels "app.kubernetes.io/component" | default "") | default "workers" }}
{{- $section := index $values $part }}
{{- if eq $kind "ConfigMap" }}
  {{- include "hansard.data" (list $root $object) }}
{{- else if has $kind (list "Deployment" "StatefulSet") }}
  {{- if ne $part "workers" }}
    {{- $_ := set $spec "replicas" $section.replicas }}
    {{- if get $section "maxReplicas" }}{{ $_ := unset $spec "replicas" }}{{ end }}
    {{- $_ := set $spec.template.metadata.annotations "checksum/settings" (include "hansard.settings" (list $root $part) | sha256sum) }}
  {{- end }}
  {{- /* A worker reads its ConfigMap only at startup, so a change of its values must replace its pod. */}}
  {{- with get (dict "hansard-backup" $values.backup "hansard-files" $values.antivirus "hansard-scan" $values.antivirus "hansard-digest" $values.digest "hansard-push" $values.push "hansard-webhooks" $values.webhooks) $name }}
    {{- $_ := merge $spec.template.metadata (dict "annotations" (dict "checksum/settings" (toJson . | sha256sum))) }}
  {{- end }}
  {{- /* Nodes read the cluster key only at startup. In an office, no Job replaces the pods for a new CA. */}}
  {{- if and (eq $part "nodes") $values.rotation.clusterKey }}
    {{- $_ := set $spec.template.metadata.annotations "hansard.internal/key-rotation" (toString (int $values.rotation.clusterKey)) }}
  {{- end }}
  {{- if and $values.office.name $values.rotation.ca }}
    {{- $_ := merge $spec.template.metadata (dict "annotations" (dict "hansard.internal/ca-rotation" (toString (int $values.rotation.ca)))) }}
  {{- end }}
  {{- include "hansard.pod" (list $root $part $spec.template.spec) }}
  {{- if eq $part "nodes" }}{{ include "hansard.archiveReader" (list $values $spec.template.spec) }}{{ end }}
  {{- if eq $name "hansard-backup" }}
    {{- include "hansard.attachments" (list $values $spec.template.spec) }}{{ include "hansard.archiveWriter" (list $values $spec.template) }}
  {{- end }}
  {{- range $spec.volumeClaimTemplates }}{{ include "hansard.claim" (list .spec $section) }}{{ end }}
{{- else if eq $kind "CronJob" }}
  {{- $pod := $spec.jobTemplate.spec.template.spec }}{{ include "hansard.pod" (list $root $part $pod) }}
  {{- if eq $name "hansard-backup" }}{{ include "hansard.attachments" (list $values $pod) }}{{ end }}
  {{- if eq $name "hansard-backup-drill" }}{{ include "hansard.historyStores" (list $values $pod false) }}{{ end }}
{{- else if eq $kind "PersistentVolumeClaim" }}
  {{- include "hansard.claim" (list $spec $values.search) }}
{{- else if eq $kind "HorizontalPodAutoscaler" }}
  {{- $_ := set $spec "minReplicas" $section.replicas }}{{ $_ := set $spec "maxReplicas" $section.maxReplicas }}
{{- else if and (eq $kind "Certificate") $values.office.name $spec.dnsNames }}
  {{- $_ := set $spec "dnsNames" (append $spec.dnsNames (print $values.office.name ".office.hansard.internal")) }}
{{- else if and (eq $kind "Service") (eq $name "hansard-router") }}
  {{- if $values.zones }}{{ $_ := set $spec "trafficDistribution" "PreferClose" }}{{ end }}
  {{- $_ := set $object.metadata "annotations" $section.service.annotations }}
  {{- range $key, $value := omit $section.service "annotations" }}{{ if $value }}{{ $_ := set $spec $key $value }}{{ end }}{{ end }}
{{- else if and (eq $kind "NetworkPolicy") (eq $name "hansard-router") }}
  {{- range (first $spec.ingress).from }}{{ $_ := set .namespaceSelector.matchLabels "kubernetes.io/metadata.name" $values.ingressNamespace }}{{ end }}
{{- else if eq $kind "Gateway" }}
  {{- $_ := set $object.metadata "annotations" $values.gateway.annotations }}
  {{- $_ := set $spec "gatewayClassName" (required "gateway.className is required: set it to a GatewayClass in your cluster" $values.gateway.className) }}
  {{- $_ := set (first $spec.listeners) "hostname" $values.gateway.host }}
  {{- if $values.office.name }}{{ $_ := unset (first $spec.listeners) "hostname" }}{{ end }}
{{- else if eq $kind "HTTPRoute" }}
  {{- $_ := set $spec "hostnames" (list $values.gateway.host) }}
  {{- with $values.office.name }}{{ $_ := set $spec "hostnames" (append $spec.hostnames (print . "." $values.host)) }}{{ end }}
{{- else if eq $kind "Ingress" }}
  {{- $host := ne $name "hansard-grpc" | ternary $values.ingress.host ($values.ingress.grpcHost | default (printf "grpc.%s" $values.ingress.host)) }}
  {{- $_ := set $object.metadata "annotations" (merge (deepCopy $values.ingress.annotations) $object.metadata.annotations) }}
  {{- $_ := set $spec "ingressClassName" (required "ingress.className is required: set it to an IngressClass in your cluster" $values.ingress.className) }}
  {{- $_ := set (first $spec.rules) "host" $host }}{{ $_ := set (first $spec.tls) "hosts" (list $host) }}
{{- end }}
{{- if eq $kind "Deployment" }}{{ include "hansard.parts" (list $root $object) }}{{ end }}
{{- /* The parts of the search worker have their own claims. */}}
{{- if not (and (eq $kind "PersistentVolumeClaim") (gt (int ($values.search.parts | default 1)) 1)) }}{{ toYaml $object }}{{ end }}
{{- end }}

{{/* Sets a pod's scheduling, image and extras. Arguments: the root context, the values section and the pod spec. */}}
{{- define "hansard.pod" }}
{{- $values := (index . 0).Values }}{{ $part := index . 1 }}{{ $section := index $values $part }}{{ $pod := index . 2 }}
{{- range $pod.containers }}{{ if hasPrefix "hansard" .image }}{{ $_ := set . "image" $values.image }}{{ end }}{{ end }}
{{- with $values.imagePullSecrets }}{{ $_ := set $pod "imagePullSecrets" . }}{{ end }}
{{- range $key := list "nodeSelector" "tolerations" "affinity" }}{{ with index $section $key }}{{ $_ := set $pod $key . }}{{ end }}{{ end }}
{{- if and (eq $part "workers") $section.site }}
  {{- $container := first $pod.containers }}
  {{- if has "verify" $container.args }}{{ $_ := set $container "args" (append $container.args (printf "--site=%s" $section.site)) }}
  {{- else }}{{ $_ := set $container "env" (append $container.env (dict "name" "HANSARD_SITE" "value" $section.site)) }}{{ end }}
  {{- if and $values.office.name (not (has "verify" $container.args)) }}
    {{- $_ := set $container "env" (append $container.env (dict "name" "HANSARD_REACH" "value" (include "hansard.reach" (index . 0)))) }}
  {{- end }}
{{- end }}
{{- if ne $part "workers" }}
  {{- $container := first $pod.containers }}{{ $_ := set $container "resources" $section.resources }}
  {{- $settings := fromYaml (include "hansard.settings" .) }}
  {{- range $section.extraEnv }}{{ $_ := set $settings .name "" }}{{ end }}
  {{- $hidden := list }}
  {{- if eq $part "routers" }}
    {{- $keys := hasKey $settings "HANSARD_JWKS" | ternary $settings.HANSARD_JWKS "/etc/hansard/jwks/jwks.json" }}
    {{- if not (hasPrefix "/etc/hansard/jwks/" $keys) }}{{ $hidden = list "jwks" }}{{ end }}
  {{- end }}
  {{- $env := $section.extraEnv }}
  {{- /* HANSARD_NAME stays first, because a variable can refer only to earlier ones. */}}
  {{- range $container.env }}{{ if not (hasKey $settings .name) }}{{ $env = eq .name "HANSARD_NAME" | ternary (prepend $env .) (append $env .) }}{{ end }}{{ end }}
  {{- $_ := set $container "env" $env }}
  {{- $mounts := $section.extraVolumeMounts }}{{ $volumes := $section.extraVolumes }}
  {{- range $container.volumeMounts }}{{ if not (has .name $hidden) }}{{ $mounts = append $mounts . }}{{ end }}{{ end }}
  {{- range $pod.volumes }}{{ if not (has .name $hidden) }}{{ $volumes = append $volumes . }}{{ end }}{{ end }}
  {{- if eq $part "routers" }}
    {{- $mounts = append $mounts (dict "name" "sign-in" "mountPath" "/etc/hansard/sign-in" "readOnly" true) }}
    {{- $volumes = append $volumes (dict "name" "sign-in" "secret" (dict "secretName" "hansard-sign-in" "defaultMode" 288 "optional" true)) }}
  {{- end }}
  {{- if and (eq $part "nodes") $values.sealed }}
    {{- $_ := set $container "env" (append $env (dict "name" "HANSARD_CLUSTER_KEY" "value" "/etc/hansard/key/cluster.key")) }}
    {{- $mounts = append $mounts (dict "name" "cluster-key" "mountPath" "/etc/hansard/key" "readOnly" true) }}
    {{- $volumes = append $volumes (dict "name" "cluster-key" "secret" (dict "secretName" "hansard-cluster-key" "defaultMode" 288)) }}
  {{- end }}
  {{- $_ := set $container "volumeMounts" $mounts }}{{ $_ := set $pod "volumes" $volumes }}
{{- end }}
{{- end }}

{{/* Adds attachments to the backups, if the values ask for it. Arguments: the values and the pod spec. */}}
{{- define "hansard.attachments" }}
{{- $values := index . 0 }}{{ $container := first (index . 1).containers }}
{{- if $values.backup.attachments }}
  {{- $args := append $container.args (print "--files=" (required "backup.attachments needs antivirus.files" $values.antivirus.files)) }}
  {{- with $values.antivirus.siteFiles }}{{ $args = append $args (print "--site-files=" (join "," .)) }}{{ end }}
  {{- $_ := set $container "args" $args }}
{{- end }}
{{- end }}

{{/* Sets a volume claim's size and storage class. */}}
{{- define "hansard.claim" }}
{{- $spec := index . 0 }}{{ $section := index . 1 }}
{{- $_ := set $spec.resources.requests "storage" $section.storage }}
{{- with $section.storageClass }}{{ $_ := set $spec "storageClassName" . }}{{ end }}
{{- end }}

{{/* Sets a ConfigMap's data. */}}
{{- define "hansard.data" }}
{{- $root := index . 0 }}{{ $values := $root.Values }}{{ $object := index . 1 }}{{ $name := $object.metadata.name }}
{{- if eq $name "hansard-node" }}{{ $_ := set $object "data" (fromYaml (include "hansard.settings" (list $root "nodes"))) }}
{{- else if eq $name "hansard-router" }}{{ $_ := set $object "data" (fromYaml (include "hansard.settings" (list $root "routers"))) }}
{{- else if eq $name "hansard-backup" }}{{ $_ := set $object.data "STORE" $values.backup.store }}{{ $_ := set $object.data "KEEP" $values.backup.keep }}
{{- else if eq $name "hansard-scan" }}{{ $_ := set $object.data "HANSARD_FILES" $values.antivirus.files }}
  {{- with $values.antivirus.siteFiles }}{{ $_ := set $object.data "HANSARD_SITE_FILES" (join "," .) }}{{ end }}
  {{- if $object.data.HANSARD_SCANNER }}{{ $_ := set $object.data "HANSARD_SCANNER" $values.antivirus.scanner }}{{ end }}
{{- else if has $name (list "hansard-digest" "hansard-push" "hansard-webhooks") }}
  {{- $settings := dict "HANSARD_NODES" $object.data.HANSARD_NODES }}
  {{- range $key, $value := (index $values (trimPrefix "hansard-" $name)).settings }}{{ $_ := set $settings $key (include "hansard.text" $value) }}{{ end }}
  {{- $_ := set $object "data" $settings }}
{{- end }}
{{- end }}
