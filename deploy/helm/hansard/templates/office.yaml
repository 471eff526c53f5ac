{{- /* Connects an office to the other offices and to its users, as overlays/office does. */}}
{{- include "hansard.values" . }}
{{- $office := .Values.office }}
{{- if $office.name }}
{{- range until (int .Values.nodes.replicas) }}
{{- $pod := printf "hansard-node-%s-%d" $office.name . }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}
  namespace: {{ $.Release.Namespace }}
  labels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: node}
  annotations: {{ toJson (merge (dict "external-dns.alpha.kubernetes.io/hostname" (print $pod "." $.Values.host)) $office.annotations) }}
spec:
  type: LoadBalancer
  # Preserves source addresses, which the NetworkPolicy checks.
  externalTrafficPolicy: Local
  # Nodes must reach each other to bootstrap the cluster, before they are ready.
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $pod }}}
  ports:
    - {name: rpc, port: 7400, targetPort: rpc}
{{- end }}
{{- $networks := list }}{{ range $office.networks }}{{ $networks = append $networks (dict "ipBlock" (dict "cidr" .)) }}{{ end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-node-from-offices
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: node}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: node}
  policyTypes: [Ingress]
  ingress:
    - from: {{ toJson $networks }}
      ports: [{protocol: TCP, port: rpc}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hansard-to-offices
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: hansard}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: hansard}
  policyTypes: [Egress]
  egress:
    - to: {{ toJson $networks }}
      ports: [{protocol: TCP, port: 7400}]
{{- if not (or .Values.gateway.host .Values.tlsAtIngress) }}
---
apiVersion: v1
kind: Service
metadata:
  name: hansard-router-public
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: router}
  annotations: {{ toJson (merge (dict "external-dns.alpha.kubernetes.io/hostname" (print $office.name "." .Values.host)) .Values.routers.service.annotations) }}
spec:
  type: LoadBalancer
  # Preserves client addresses, which routers use to limit handshakes and wrong passwords.
  externalTrafficPolicy: Local
  {{- with .Values.routers.service.loadBalancerClass }}
  loadBalancerClass: {{ . }}
  {{- end }}
  {{- with .Values.routers.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {app.kubernetes.io/name: hansard, app.kubernetes.io/component: router}
  ports:
    - {name: ws, port: 443, targetPort: ws}
    - {name: grpc, port: 8443, targetPort: grpc}
{{- end }}
{{- end }}
