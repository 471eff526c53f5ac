# This chart installs one site. For several zones, use the kustomize overlay `three-zone`. See
# docs/operate/install-kubernetes.md for the steps and the required Secrets. Unknown values are rejected.

# The image in your registry, preferably with a digest: registry.example.com/hansard@sha256:…
image: hansard:0.4.0
# Credentials for a private registry: [{name: my-registry}]
imagePullSecrets: []

nodes:
  replicas: 3
  # The volume of each node. Use local or replicated SSDs with fast, durable fsync. A null class selects the default.
  storage: 50Gi
  storageClass: null
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 4Gi}
  # Settings of `hansard node`, which override the pod's defaults. Do not change the first two when you add nodes.
  settings:
    HANSARD_SEEDS: hansard-node-0.hansard-node:7400,hansard-node-1.hansard-node:7400,hansard-node-2.hansard-node:7400
    HANSARD_BOOTSTRAP_EXPECT: "3"
    HANSARD_SHARDS: "12"
  # Standard pod fields.
  nodeSelector: {}
  tolerations: []
  affinity: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # Extra NetworkPolicy egress rules: [{to: [{ipBlock: {cidr: 10.1.2.3/32}}], ports: [{port: 9000}]}]
  egress: []

routers:
  replicas: 2
  # The upper limit for autoscaling. Null disables autoscaling.
  maxReplicas: null
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 2Gi}
  # Settings of `hansard router`, which override the pod's defaults. By default, routers verify tokens with `jwks.json`
  # from the Secret hansard-jwks. That Secret is not needed with HANSARD_JWKS, HANSARD_OIDC_CLIENT_ID, HANSARD_LDAP_URLS
  # or HANSARD_PASSWORDS. See docs/operate/install-kubernetes.md#configure-sign-in.
  settings:
    HANSARD_NODES: hansard-node-0.hansard-node:7400,hansard-node-1.hansard-node:7400,hansard-node-2.hansard-node:7400
    HANSARD_ISSUER: https://login.example.com
    HANSARD_AUDIENCE: hansard
    HANSARD_ADVERTISE_GRPC: https://hansard.example.com
  # The Service that clients connect to.
  service:
    type: ClusterIP
    annotations: {}
    externalTrafficPolicy: null
    loadBalancerClass: null
    loadBalancerSourceRanges: []
  nodeSelector: {}
  tolerations: []
  affinity: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  egress: []

# Scheduling and extra egress rules for all workers: backups, files, virus scanning, search, notifications and webhooks.
# Each worker's `parts` divides its work among that many pods. See docs/operate/workers.md#run-a-worker-in-parts.
workers:
  # The workers' site. Required if their certificate names an office.
  site: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}
  egress: []

# Serves all clients at one host name through the Gateway API. An empty host disables it. With a gateway or an ingress,
# routers serve plaintext, and accept clients only from `ingressNamespace`. Set HANSARD_TRUSTED_PROXIES in
# `routers.settings` to the network of its pods. See docs/operate/install-kubernetes.md#expose-the-routers.
gateway:
  host: ""
  className: ""
  annotations: {}
# Serves browsers at `host`, and gRPC clients at `grpcHost` (default: grpc.HOST). An empty host disables it.
ingress:
  host: ""
  grpcHost: ""
  className: ""
  annotations: {}
# Set to true if your own load balancer or gateway terminates TLS.
tlsAtIngress: false
# The namespace of the gateway, ingress controller or load balancer pods.
ingressNamespace: ingress

# Takes a backup every five minutes, and tests a restore every week. Set `store` to enable it, for example to
# s3://BUCKET?region=REGION. Put AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the Secret hansard-backup-keys.
# WARNING: backups are encrypted only with `sealed: true`, and then cannot be restored without the cluster key.
backup:
  store: ""
  keep: 30d
  # Also backs up the attachments in `antivirus.files`. The backup's credentials must be able to read them.
  attachments: false
  parts: 1

# File attachments. Set `files` to enable them, for example to s3://BUCKET?region=REGION. Put AWS_ACCESS_KEY_ID and
# AWS_SECRET_ACCESS_KEY in the Secret hansard-files-keys.
antivirus:
  files: ""
  # The stores for the files of confined shards: ["frankfurt=s3://BUCKET?region=REGION"]
  siteFiles: []
  # The virus scanner that checks each file before users can open it:
  #   clamd                                          install ClamAV with this chart
  #   icap://HOST:1344/SERVICE or clamd://HOST:3310  use your own scanner
  #   none                                           do not scan; files can be opened immediately
  scanner: clamd
  # With the bundled clamd, each part has its own scanner.
  parts: 1

# The full-text search index.
search:
  enabled: false
  # Changing the number of parts rebuilds the index.
  parts: 1
  # The volume of each part.
  storage: 50Gi
  storageClass: null

# E-mail notifications for absent users. To enable them, add settings of `hansard worker digest`, such as
# HANSARD_SMTP_URL, HANSARD_MAIL_FROM and HANSARD_PUBLIC_URL. Put HANSARD_SMTP_PASSWORD in the Secret
# hansard-digest-keys.
digest:
  settings: {}
  parts: 1

# Push notifications. To enable them, add settings of `hansard worker push`, at least HANSARD_CONTACT. Put vapid.key,
# and HANSARD_PROXY if you use a proxy, in the Secret hansard-push-keys.
push:
  settings: {}
  parts: 1

# Outgoing webhooks, slash commands and link previews. To enable them, add settings of `hansard worker webhooks`, at
# least HANSARD_PUBLIC_URL. Put HANSARD_PROXY, if you use a proxy, in the Secret hansard-webhooks-keys.
webhooks:
  settings: {}
  parts: 1

# Uses cert-manager instead of make-secrets.sh to issue and renew the node, router and worker certificates.
certManager: false

# Encrypts the nodes' data at rest with `cluster.key` from the Secret hansard-cluster-key. Create the key with
# `hansard key make`.
sealed: false

# Creates the PriorityClasses. They are cluster-wide, so set this to false for a second release in the same cluster.
priorityClasses: true

# Installs a PodMonitor and alert rules for the Prometheus operator, and dashboards for Grafana's sidecar.
monitoring: false
# The URL at which you publish docs/runbook. Each alert links to its runbook there.
runbookUrl: https://docs.example.com/hansard/runbook
