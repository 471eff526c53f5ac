{{/* Returns the metadata of a Job's object. Arguments: the root context, the name and the annotations. */}}
{{- define "hansard.jobMetadata" }}
{{- $labels := dict "app.kubernetes.io/name" "hansard" "app.kubernetes.io/component" "job" }}
{{- toJson (dict "name" (index . 1) "namespace" (index . 0).Release.Namespace "labels" $labels "annotations" (index . 2)) }}
{{- end }}

{{/*
Gives a Job access to the Kubernetes API. Arguments: the root context, the Job's name, the hook events for which the
access exists (empty for always), and the RBAC rules as YAML.
*/}}
{{- define "hansard.access" }}
{{- $root := index . 0 }}{{ $name := index . 1 }}{{ $annotations := dict }}
{{- with index . 2 }}
  {{- $annotations = dict "helm.sh/hook" . "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed" }}
{{- end }}
{{- $metadata := include "hansard.jobMetadata" (list $root $name $annotations) }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{ $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ $metadata }}
rules: {{ toJson (fromYamlArray (index . 3)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{ $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ $root.Release.Namespace }}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{ $metadata }}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: hansard, app.kubernetes.io/part-of: {{ trimPrefix "hansard-" $name }}}
  policyTypes: [Egress]
  {{- /* The API server's address varies, and some network plugins match it with no ipBlock. */}}
  egress: {{ toJson ($root.Values.jobs.egress | default (fromYamlArray "[{ports: [{protocol: TCP, port: 443}, {protocol: TCP, port: 6443}]}]")) }}
{{- end }}

{{/* Returns what the pods of all Jobs share. Arguments: the root context. */}}
{{- define "hansard.jobPod" -}}
restartPolicy: Never
enableServiceLinks: false
securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- range $key, $value := pick .Values.workers "nodeSelector" "tolerations" "affinity" }}
{{- with $value }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* Returns what their containers share. Arguments: the image. */}}
{{- define "hansard.jobContainer" -}}
image: {{ quote . }}
imagePullPolicy: IfNotPresent
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{/* Returns the spec of a pod that runs `hansard kubernetes`. Arguments: the root context, the subcommand and its flags. */}}
{{- define "hansard.commandPod" }}
{{- $root := index . 0 }}{{ $command := index . 1 }}
{{- include "hansard.jobPod" $root }}
serviceAccountName: hansard-{{ $command }}
# The command can be killed at any point, and must not outlive its Job.
terminationGracePeriodSeconds: 1
containers:
  - name: {{ $command }}
    {{- include "hansard.jobContainer" ($root.Values.jobs.image | default $root.Values.image) | nindent 4 }}
    args: {{ toJson (concat (list "kubernetes" $command) (index . 2)) }}
    terminationMessagePolicy: FallbackToLogsOnError
    resources:
      requests: {cpu: 10m, memory: 64Mi}
      limits: {memory: 256Mi}
{{- end }}

{{/* Returns the spec of a Job with such a pod. A failure needs an operator, but a drain only restarts the pod. */}}
{{- define "hansard.commandJob" -}}
backoffLimit: 0
podFailurePolicy:
  rules:
    - {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}
template:
  metadata:
    labels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: job, app.kubernetes.io/part-of: {{ index . 1 }}}
  spec:
    {{- include "hansard.commandPod" . | nindent 4 }}
{{- end }}

{{/* The RBAC rules. `create` cannot be limited to names, so only the short-lived role of `prepare` has it. */}}
{{- define "hansard.rules.check" }}
- {apiGroups: [""], resources: [pods], verbs: [list]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
{{- end }}

{{- define "hansard.rules.renew" }}
- {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: [hansard-ca]}
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, update]
  resourceNames: [hansard-node-tls, hansard-router-tls, hansard-worker-tls, hansard-router-public]
{{- end }}

{{/* Arguments: whether the Job replaces the CA. */}}
{{- define "hansard.rules.roll" }}
{{- include "hansard.rules.check" . }}
- {apiGroups: [""], resources: [pods], verbs: [get, delete]}
- {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
{{- if . }}
{{- include "hansard.rules.renew" . }}
- {apiGroups: [""], resources: [secrets], verbs: [update], resourceNames: [hansard-ca]}
{{- end }}
{{- end }}

{{/* Arguments: the names of the nodes' StatefulSets, whether the Job creates Secrets, and whether it restores. */}}
{{- define "hansard.rules.prepare" }}
{{- include "hansard.rules.renew" . }}
- {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: [hansard-jwks, hansard-operator-key]}
- {apiGroups: [""], resources: [secrets], verbs: [get, update], resourceNames: [hansard-cluster-key]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, patch]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [get, delete], resourceNames: {{ toJson (index . 0) }}}
{{- if index . 1 }}
- {apiGroups: [""], resources: [secrets], verbs: [create]}
{{- end }}
{{- if index . 2 }}
- {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
- {apiGroups: [""], resources: [configmaps, persistentvolumeclaims], verbs: [create]}
- {apiGroups: [""], resources: [configmaps], verbs: [get, update], resourceNames: [hansard-restore]}
- {apiGroups: [batch], resources: [jobs], verbs: [create]}
- {apiGroups: [batch], resources: [jobs], verbs: [get, delete], resourceNames: [hansard-restore]}
{{- end }}
{{- end }}

{{/* Returns the argument of `prepare --restore`, with the claim and the Job of restore.yaml. */}}
{{- define "hansard.restore" }}
{{- $values := .Values }}{{ $restore := $values.restore }}{{ $nodes := $values.nodes }}
{{- if ne (len (uniq $restore.by)) 2 }}{{ fail "restore.by must name the two operators who agree to the restore" }}{{ end }}
{{- if not (regexMatch "^\\d{4}-\\d\\d-\\d\\d$" $restore.date) }}{{ fail "restore.date must be today's date, such as \"2026-12-20\"" }}{{ end }}
{{- if eq $restore.store $values.backup.store }}{{ fail "backup.store must differ from restore.store, which refuses the backups of a new cluster" }}{{ end }}
{{- $documents := splitList "\n---\n" (.Files.Get "files/restore.yaml") }}
{{- $claim := fromYaml (index $documents 0) }}{{ $job := fromYaml (index $documents 1) }}
{{- range list $claim $job }}{{ $_ := unset .metadata "namespace" }}{{ end }}
{{- $site := first (fromYaml (include "hansard.sites" .)).all }}{{ $name := printf "hansard-node%s-0" $site.suffix }}
{{- $address := printf "%s.%s:7400" $name (empty $values.office.name | ternary "hansard-node" $values.host) }}
{{- $address = $nodes.settings.HANSARD_ADVERTISE | default $address }}
{{- if not (has $address (splitList "," (fromYaml (include "hansard.settings" (list . "nodes"))).HANSARD_SEEDS)) }}
  {{- fail (printf "restore needs %s among the seeds, or the other nodes would bootstrap an empty cluster" $address) }}
{{- end }}
{{- $_ := set $claim.metadata "name" (print "data-" $name) }}{{ include "hansard.claim" (list $claim.spec $nodes) }}

{{- /* The volume is provisioned where the Job runs, so the Job is scheduled like the node. */}}
{{- $pod := $job.spec.template.spec }}{{ $container := first $pod.containers }}
{{- $_ := merge $pod (deepCopy (pick $nodes "nodeSelector" "tolerations" "affinity")) (pick $values "imagePullSecrets") }}
{{- if $values.zones }}{{ $_ := set $pod "nodeSelector" (merge (dict "topology.kubernetes.io/zone" $site.name) $nodes.nodeSelector) }}{{ end }}
{{- $_ := set (first $pod.volumes).persistentVolumeClaim "claimName" $claim.metadata.name }}
{{- $volumes := concat $pod.volumes $nodes.extraVolumes }}{{ $mounts := concat $container.volumeMounts $nodes.extraVolumeMounts }}
{{- $settings := dict "HANSARD_NAME" $name "HANSARD_SITE" $site.name "HANSARD_ADVERTISE" $address "HANSARD_DATA" "/var/lib/hansard/data" }}
{{- $settings = mergeOverwrite $settings (pick $nodes.settings "HANSARD_SITE" "HANSARD_CLUSTER_KEY") }}
{{- if $values.sealed }}
  {{- $_ := set $settings "HANSARD_CLUSTER_KEY" "/etc/hansard/key/cluster.key" }}
  {{- $mounts = append $mounts (dict "name" "cluster-key" "mountPath" "/etc/hansard/key" "readOnly" true) }}
  {{- $volumes = append $volumes (dict "name" "cluster-key" "secret" (dict "secretName" "hansard-cluster-key" "defaultMode" 288)) }}
{{- end }}
{{- $env := list }}{{ range $key, $value := $settings }}{{ $env = append $env (dict "name" $key "value" $value) }}{{ end }}
{{- $args := list "backup" "restore" (print "--store=" $restore.store) }}{{ range $restore.by }}{{ $args = append $args (print "--by=" .) }}{{ end }}
{{- $_ := mergeOverwrite $container (dict "image" $values.image "args" (concat $args $restore.args) "env" $env "volumeMounts" $mounts "resources" (deepCopy $nodes.resources)) }}
{{- $_ := set $pod "volumes" $volumes }}
{{- include "hansard.historyStores" (list $values $pod false) }}
{{- toJson (dict "id" (toJson (list $restore.store $restore.date $restore.args) | sha256sum) "date" $restore.date "claim" $claim "job" $job) }}
{{- end }}
