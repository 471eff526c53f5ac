{{- /* A distributed load test, which `helm test` runs. See docs/load-test/existing-cluster.md. */}}
{{- include "hansard.values" . }}
{{- $test := .Values.loadTest }}
{{- if $test.enabled }}
{{- if not (and .Values.host .Values.jobs.enabled .Values.jobs.createSecrets) }}{{ fail "loadTest.enabled needs host, and the Secrets that the chart creates" }}{{ end }}
{{- if or .Values.tlsAtIngress .Values.gateway.host .Values.ingress.host .Values.office.name }}{{ fail "loadTest.enabled does not support a gateway, an ingress or an office" }}{{ end }}
{{- $routers := fromYaml (include "hansard.settings" (list . "routers")) }}
{{- $labels := dict "app.kubernetes.io/name" "hansard" "app.kubernetes.io/component" "job" "app.kubernetes.io/part-of" "load" }}
{{- $metadata := include "hansard.jobMetadata" (list . "hansard-load" dict) }}
{{- /* Each address gets its own connections, which the Service spreads over the routers. */}}
{{- $grpc := list }}{{ $websockets := list }}
{{- range until (int (mul .Values.routers.replicas (max 1 (len .Values.zones)))) }}
  {{- $grpc = append $grpc "https://hansard-router:443" }}{{ $websockets = append $websockets "wss://hansard-router:8443/v1/connect" }}
{{- end }}
{{- $flags := list (print "--router=" (join "," $grpc)) (print "--websocket=" (join "," $websockets)) (print "--remote-workers=" (int $test.workers)) }}
{{- if $test.scenario }}{{ $flags = append $flags "--scenario=/etc/hansard/load/scenario.toml" }}{{ end }}
apiVersion: v1
kind: ConfigMap
metadata: {{ $metadata }}
data:
  scenario.toml: {{ toJson $test.scenario }}
---
# Gives the controller its DNS name.
apiVersion: v1
kind: Service
metadata: {{ $metadata }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ toJson $labels }}
  ports:
    - {name: controller, port: 7450}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{ $metadata }}
spec:
  podSelector: {matchLabels: {{ toJson $labels }}}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{podSelector: {matchLabels: {{ toJson $labels }}}}]
      ports: [{protocol: TCP, port: 7450}]
  egress:
    - to: [{podSelector: {matchLabels: {{ toJson $labels }}}}]
      ports: [{protocol: TCP, port: 7450}]
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: router}}}]
      ports: [{protocol: TCP, port: 7500}, {protocol: TCP, port: 7501}]
---
# Pod 0 is the controller, and the others are its workers.
apiVersion: batch/v1
kind: Job
metadata: {{ include "hansard.jobMetadata" (list . "hansard-load" (dict "helm.sh/hook" "test" "helm.sh/hook-weight" "1" "helm.sh/hook-delete-policy" "before-hook-creation")) }}
spec:
  completionMode: Indexed
  completions: {{ add1 $test.workers }}
  parallelism: {{ add1 $test.workers }}
  # A failed worker is not replaced, and the controller keeps running to report it.
  backoffLimitPerIndex: 0
  # These are the controller's exit codes. The workers need not wait for a controller that has failed.
  podFailurePolicy:
    rules:
      - {action: FailJob, onExitCodes: {containerName: load, operator: In, values: [1, 2, 3, 4, 5, 6, 7, 99]}}
  template:
    metadata:
      labels: {{ toJson $labels }}
    spec:
      {{- include "hansard.jobPod" . | nindent 6 }}
      subdomain: hansard-load
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      containers:
        - name: load
          {{- include "hansard.jobContainer" .Values.image | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              key=/etc/hansard/key/signing.key
              export HANSARD_LOAD_SECRET="$(sha256sum <$key | cut -c -64)"
              if [ "$JOB_COMPLETION_INDEX" != 0 ]; then
                  hansard load worker --controller hansard-load-0.hansard-load:7450 || exit 70
                  exit
              fi
              mkfifo /report/pipe 2>/dev/null || true
              exec 3>/report/pipe
              HANSARD_TRUNK_TOKEN=$(hansard token issue --key $key --issuer "$ISSUER" --audience "$AUDIENCE" \
                  --subject load-test --role operator --scope trunk)
              export HANSARD_TRUNK_TOKEN
              exec hansard load users --listen 0.0.0.0:7450 --ca /etc/hansard/public/tls.crt --report /report/pipe \
                  --issuer-key $key --issuer "$ISSUER" --audience "$AUDIENCE" "$@"
            - load
          args: {{ toJson (concat $flags (toStrings $test.args)) }}
          env:
            - {name: ISSUER, value: {{ quote $routers.HANSARD_ISSUER }}}
            - {name: AUDIENCE, value: {{ quote $routers.HANSARD_AUDIENCE }}}
          resources: {{ toJson $test.resources }}
          volumeMounts:
            - {name: key, mountPath: /etc/hansard/key, readOnly: true}
            - {name: public, mountPath: /etc/hansard/public, readOnly: true}
            - {name: scenario, mountPath: /etc/hansard/load, readOnly: true}
            - {name: report, mountPath: /report}
        # The log of this container is the HTML report, so that it outlives the run without a volume.
        - name: report
          {{- include "hansard.jobContainer" .Values.image | nindent 10 }}
          command:
            - sh
            - -c
            - |
              [ "$JOB_COMPLETION_INDEX" = 0 ] || exit 0
              mkfifo /report/pipe 2>/dev/null
              exec cat /report/pipe
          resources:
            requests: {cpu: 10m, memory: 16Mi}
            limits: {memory: 64Mi}
          volumeMounts:
            - {name: report, mountPath: /report}
      volumes:
        - {name: key, secret: {secretName: hansard-operator-key, defaultMode: 288}}
        - {name: public, secret: {secretName: hansard-router-public, items: [{key: tls.crt, path: tls.crt}]}}
        - {name: scenario, configMap: {name: hansard-load}}
        - {name: report, emptyDir: {}}
{{- end }}
