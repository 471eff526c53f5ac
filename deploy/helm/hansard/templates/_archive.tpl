{{/* Refuses the `archive` values that cannot work. Arguments: the values. */}}
{{- define "hansard.checkArchive" }}
{{- $archive := .archive }}
{{- if and $archive.enabled $archive.recall }}{{ fail "archive.recall needs `archive.enabled: false`" }}{{ end }}
{{- if or $archive.enabled $archive.recall }}
  {{- $value := $archive.enabled | ternary "archive.enabled" "archive.recall" }}
  {{- if not $archive.stores }}{{ fail (print $value " needs archive.stores") }}{{ end }}
  {{- if not (and .backup.store .backup.worker) }}
    {{- fail (print $value " needs backup.store and `backup.worker: true`, because the backup worker moves the history") }}
  {{- end }}
{{- end }}
{{- $bySite := dict }}
{{- range $archive.stores }}{{ $site := regexFind "^[^:=]+=" . }}{{ $_ := set $bySite $site (append (get $bySite $site | default list) .) }}{{ end }}
{{- range $bySite }}
  {{- if and $archive.enabled (eq (len .) 1) (not $archive.redundant) }}
    {{- fail (printf "%s would hold the only copy of old messages: add a second store to archive.stores, or set `archive.redundant: true` if it keeps several copies itself" (first .)) }}
  {{- end }}
{{- end }}
{{- range $archive.stores }}
  {{- $endpoint := regexFind "endpoint=[^&]+" . }}
  {{- $isBlocked := and $endpoint (not (regexMatch "^endpoint=https://[^:/]+(:443)?(/|$)" $endpoint)) }}
  {{- if and $isBlocked (not (and $.nodes.egress $.workers.egress)) }}
    {{- fail (printf "archive.stores has %s, but the NetworkPolicies allow only port 443: add a rule to nodes.egress and workers.egress" $endpoint) }}
  {{- end }}
{{- end }}
{{- $limit := toString (dig "limits" "memory" "" .nodes.resources) }}
{{- $unit := get (dict "Mi" 1 "Gi" 1024 "M" 0.9537 "G" 953.7) (regexFind "[A-Za-z]*$" $limit) }}
{{- if and $archive.stores $unit (gt (mulf $archive.cacheMiB 4) (mulf (regexFind "^[0-9.]+" $limit) $unit)) }}
  {{- fail (printf "archive.cacheMiB is more than a quarter of the nodes' memory limit of %s: lower it, or raise nodes.resources.limits.memory" $limit) }}
{{- end }}
{{- end }}

{{/* Gives a pod the history stores, if there are any. Arguments: the values, the pod spec, and whether it writes. */}}
{{- define "hansard.historyStores" }}
{{- $pod := index . 1 }}{{ $container := first $pod.containers }}{{ $writes := index . 2 }}{{ $places := list }}
{{- range $index, $store := (index . 0).archive.stores }}
  {{- $site := regexFind "^[^:=]+=" $store }}
  {{- if hasPrefix (print $site "claim:") $store }}
    {{- $claim := trimPrefix (print $site "claim:") $store }}{{ $volume := print "history-" $index }}{{ $path := print "/mnt/history/" $claim }}
    {{- $store = print $site $path }}
    {{- $_ := set $container "volumeMounts" (append $container.volumeMounts (dict "name" $volume "mountPath" $path "readOnly" (not $writes))) }}
    {{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" $volume "persistentVolumeClaim" (dict "claimName" $claim))) }}
    {{- /* Otherwise each start of the pod would visit every object. */}}
    {{- $_ := set $pod.securityContext "fsGroupChangePolicy" "OnRootMismatch" }}
  {{- end }}
  {{- $places = append $places $store }}
{{- end }}
{{- with $places }}{{ $_ := set $container "env" (append $container.env (dict "name" "HANSARD_HISTORY_STORES" "value" (join "," .))) }}{{ end }}
{{- end }}

{{/* Lets a node read the history stores. Arguments: the values and the pod spec. */}}
{{- define "hansard.archiveReader" }}
{{- $values := index . 0 }}{{ $archive := $values.archive }}{{ $container := first (index . 1).containers }}
{{- if $archive.stores }}
  {{- include "hansard.historyStores" (append . false) }}
  {{- $env := append $container.env (dict "name" "HANSARD_HISTORY_CACHE_BYTES" "value" (toString (mul $archive.cacheMiB 1048576))) }}
  {{- /* `nodes.extraEnv` can provide the credentials in another way. */}}
  {{- if and (contains "s3://" (join "," $archive.stores)) (not (contains "\"AWS_" (toJson $values.nodes.extraEnv))) }}
    {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
      {{- $env = append $env (dict "name" . "valueFrom" (dict "secretKeyRef" (dict "name" $archive.nodeSecret "key" .))) }}
    {{- end }}
  {{- end }}
  {{- $_ := set $container "env" $env }}
{{- end }}
{{- end }}

{{/* Makes the backup worker archive or recall history, and serve its metrics. Arguments: the values and the pod template. */}}
{{- define "hansard.archiveWriter" }}
{{- $values := index . 0 }}{{ $archive := $values.archive }}{{ $template := index . 1 }}{{ $container := first $template.spec.containers }}
{{- if or $archive.enabled $archive.recall }}
  {{- include "hansard.historyStores" (list $values $template.spec true) }}
  {{- $args := list (print "--archive=" ($archive.enabled | ternary $archive.after "off")) "--metrics-listen=0.0.0.0:7402" }}
  {{- if $archive.redundant }}{{ $args = append $args "--history-store-is-redundant" }}{{ end }}
  {{- with $archive.keepUnused }}{{ $args = append $args (print "--keep-unused-history=" .) }}{{ end }}
  {{- with $archive.predecessorGone }}{{ $args = append $args (print "--predecessor-gone=" .) }}{{ end }}
  {{- $_ := set $container "args" (concat $container.args $args) }}
  {{- $_ := set $container "ports" (list (dict "name" "health" "containerPort" 7402 "protocol" "TCP")) }}
  {{- $_ := merge $template.metadata (dict "annotations" (dict "prometheus.io/scrape" "true" "prometheus.io/port" "7402")) }}
{{- end }}
{{- end }}
