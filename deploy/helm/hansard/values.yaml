# See docs/operate/install-kubernetes.md. Unknown values are rejected.

# The host name that users open, such as chat.example.com. With it, the chart creates the certificates and keys that are
# missing, and enables password sign-in unless `routers.settings` configures OIDC or LDAP.
host: ""

# The image in your registry, preferably with a digest: registry.example.com/hansard@sha256:…
image: hansard:0.5.0
# Credentials for a private registry: [{name: my-registry}]
imagePullSecrets: []

# Three or more values of the label topology.kubernetes.io/zone. Each zone gets its own nodes and routers. If empty, all
# pods form one site. You cannot add or remove this list after the installation, or change its order.
zones: []

# Installs one office of a cluster that spans several Kubernetes clusters. See docs/operate/offices/install.md.
office:
  name: ""
  # The initial number of nodes in each office: {boston: 2, denver: 2, bangalore: 2}. Use the same value everywhere, and
  # do not change it when you add nodes or offices.
  seeds: {}
  # The source and destination address ranges of all offices: [10.0.0.0/8]
  networks: []
  # For the nodes' Services, such as your cloud's annotation for an internal load balancer.
  annotations: {}
  # Creates the keys that all offices share. Pass it with --set, and only when you install the first office.
  createKeys: false

nodes:
  # The total for this release. With zones, they are assigned in turn, starting with the first zone.
  replicas: 3
  # The volume of each node. Use local or replicated SSDs with fast, durable fsync. A null class selects the default.
  # Raising the size grows the existing volumes.
  storage: 50Gi
  storageClass: null
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 4Gi}
  # Settings of `hansard node`, which override the pod's defaults. The chart derives the seeds from the layout.
  settings:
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
  # With zones, this and the next value apply to each zone.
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
    # `host` replaces the two example URLs.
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
  # The workers' site. Required if their certificate names an office. The default is `office.name`.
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
  # Takes the backups with a worker instead of a CronJob. This is recommended, and implied by more than one part.
  worker: false
  keep: 30d
  # Also backs up the attachments in `antivirus.files`. The backup's credentials must be able to read them.
  attachments: false
  parts: 1

# Moves old history from the nodes to history stores. See docs/operate/archive.md#on-kubernetes.
# WARNING: the stores then hold the only copy of old messages, and request ids are remembered for only 90 days.
archive:
  # The stores, nearest first. Each gets a full copy. Keep them here while the cluster or a backup has archived history.
  #   s3://BUCKET/PREFIX?region=REGION  a bucket, to which hansard-backup-keys must allow writing
  #   claim:NAME                        an existing ReadWriteMany PersistentVolumeClaim
  #   SITE=s3://… or SITE=claim:NAME    a store for the shards that are confined to that site
  stores: []
  # Archives the history that is older than `after`. Needs `backup.worker`.
  enabled: false
  after: 90d
  # Allows a single store, because it keeps several copies itself.
  redundant: false
  # Brings all history back to the nodes. Needs `backup.worker`.
  recall: false
  # The greatest age of any backup in any store, such as 30d. Unused objects are deleted after that long. Without it,
  # they are kept forever.
  keepUnused: ""
  # After a restore or a forced failover, the code from the worker's log. It resumes the deletion of unused objects.
  predecessorGone: ""
  # The Secret with the nodes' AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Prefer one that allows only reading.
  nodeSecret: hansard-backup-keys
  # Each node's memory for archived pages. It may be up to a quarter of the node's memory limit.
  cacheMiB: 128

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

# Uses cert-manager instead of the chart's own CA to issue and renew the node, router and worker certificates.
certManager: false

# Encrypts the nodes' data at rest with `cluster.key` from the Secret hansard-cluster-key. The chart creates the key
# only for a new cluster.
sealed: false

# Raise a counter by one to replace the CA, or to add a cluster key. See docs/operate/rotate-keys.md.
rotation:
  ca: 0
  clusterKey: 0

# Restores a backup into an empty namespace, once. Set `store` to enable it. See docs/operate/restore-kubernetes.md.
restore:
  store: ""
  # The two operators who agree to the restore, and the date on which they did: "2026-12-20"
  by: []
  date: ""
  # Further options of `hansard backup restore`: ["--moment=2026-12-20T14:02:00Z"]
  args: []

# The Jobs that create and renew Secrets, grow volumes, and replace nodes. They are scheduled like workers. See
# docs/operate/kubernetes-reference.md#jobs.
jobs:
  # Null enables them if `host`, `zones`, `rotation` or `restore` is set.
  enabled: null
  # Set this to false if another tool creates the Secrets at the same time as the release.
  createSecrets: true
  # Replaces `image` for the Jobs. Set it while `image` is release 0.4.0, which cannot run them.
  image: ""
  # NetworkPolicy egress rules for the API server. If empty, the Jobs may connect to the ports 443 and 6443.
  egress: []

# Bootstraps a cluster for load tests, and makes `helm test` run one. See docs/load-test/existing-cluster.md.
# WARNING: never enable this for a production cluster.
loadTest:
  enabled: false
  # The number of worker pods. Each uses one core.
  workers: 4
  # Options of `hansard load users`: [--scenario=peak-hour, --count=20000]
  args: []
  # The text of your own scenario, which `--set-file loadTest.scenario=ours.toml` provides.
  scenario: ""
  # For the controller and for each worker.
  resources:
    requests: {cpu: "1", memory: 512Mi}
    limits: {memory: 4Gi}

# Creates the PriorityClasses. They are cluster-wide, so set this to false for a second release in the same cluster.
priorityClasses: true

# Installs a PodMonitor and alert rules for the Prometheus operator, and dashboards for Grafana's sidecar.
monitoring: false
# The URL at which you publish docs/runbook. Each alert links to its runbook there.
runbookUrl: https://docs.example.com/hansard/runbook
