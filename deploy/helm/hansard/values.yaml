# One site. For several zones take the kustomize overlay `three-zone`. docs/kubernetes.md says what else there is to know, and which Secrets have to be there.
# A value that is not here is refused.

# The image that you have pushed; better with its digest: registry.example.com/hansard@sha256:…
image: hansard:0.3.0
# Where the registry asks who you are: [{name: my-registry}]
imagePullSecrets: []

nodes:
  replicas: 3
  # Of each node. Local or replicated SSD whose fsync is quick and honest; null: the cluster's default class.
  storage: 50Gi
  storageClass: null
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 4Gi}
  # Every setting of `hansard node`, which goes before what the pod has by itself. When the cluster grows, the first two stay as they were.
  settings:
    HANSARD_SEEDS: hansard-node-0.hansard-node:7400,hansard-node-1.hansard-node:7400,hansard-node-2.hansard-node:7400
    HANSARD_BOOTSTRAP_EXPECT: "3"
    HANSARD_SHARDS: "12"
  # As in a pod.
  nodeSelector: {}
  tolerations: []
  affinity: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # Rules of a NetworkPolicy for where else they may go: [{to: [{ipBlock: {cidr: 10.1.2.3/32}}], ports: [{port: 9000}]}]
  egress: []

routers:
  replicas: 2
  # Under load there are more, up to so many. Null: there are not.
  maxReplicas: null
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 2Gi}
  # Every setting of `hansard router`, likewise. How people sign in: docs/kubernetes.md#sign-in. By these two alone, tokens are checked by `jwks.json` in the
  # Secret hansard-jwks; with HANSARD_JWKS, HANSARD_OIDC_CLIENT_ID, HANSARD_LDAP_URLS or HANSARD_PASSWORDS that Secret is not needed.
  settings:
    HANSARD_NODES: hansard-node-0.hansard-node:7400,hansard-node-1.hansard-node:7400,hansard-node-2.hansard-node:7400
    HANSARD_ISSUER: https://login.example.com
    HANSARD_AUDIENCE: hansard
    HANSARD_ADVERTISE_GRPC: https://hansard.example.com
  # Of the Service at which people come in.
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

# Where backups, scanners, indexes and writers of e-mails run, and where else they may go.
workers:
  nodeSelector: {}
  tolerations: []
  affinity: {}
  egress: []

# One name for all, by the Gateway API: docs/kubernetes.md#let-people-in. Empty: none. With a gateway or an ingress routers speak plaintext, to that alone.
gateway:
  host: ""
  className: ""
  annotations: {}
# Browsers go to `host`, programs that speak gRPC to `grpcHost`, which is grpc.HOST unless you say otherwise.
ingress:
  host: ""
  grpcHost: ""
  className: ""
  annotations: {}
# TLS ends at a load balancer or gateway of your own making.
tlsAtIngress: false
# The namespace in which the gateway's, the ingress controller's or that load balancer's pods run.
ingressNamespace: ingress

# A backup every five minutes, and each week a drill that restores one. Where they are kept, such as s3://BUCKET?region=REGION; the Secret
# hansard-backup-keys has AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Empty: none.
backup:
  store: ""
  keep: 30d

# Where files are kept that people send, such as s3://BUCKET?region=REGION, for routers and workers. The Secret hansard-files-keys has a bucket's
# AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Empty: people send no files.
antivirus:
  files: ""
  # Who looks into them before anybody can open them. clamd: one that is installed with it. icap://HOST:1344/SERVICE or clamd://HOST:3310: one that your
  # company has. none: nobody, and each file can be opened at once.
  scanner: clamd

# An index, by which people find what was said.
search:
  enabled: false
  storage: 50Gi
  storageClass: null

# E-mails to people who are away: the settings of `hansard worker digest`, such as HANSARD_SMTP_URL, HANSARD_MAIL_FROM and HANSARD_PUBLIC_URL. The Secret
# hansard-digest-keys has HANSARD_SMTP_PASSWORD. None: no e-mails.
digest:
  settings: {}

# Notifications while no page is open: the settings of `hansard worker push`, at least HANSARD_CONTACT. The Secret hansard-push-keys has vapid.key, and
# HANSARD_PROXY if there is a proxy. None: no pushes.
push:
  settings: {}

# Certificates among nodes, routers and workers are made and renewed by cert-manager, in the place of make-secrets.sh.
certManager: false

# Nodes seal what they store with `cluster.key` from the Secret hansard-cluster-key, which `hansard key make` has written.
sealed: false

# Makes them. They are the whole Kubernetes cluster's: a second release in it takes those of the first.
priorityClasses: true

# Objects of the Prometheus operator, and dashboards for Grafana's sidecar.
monitoring: false
# Where you keep docs/runbook: alerts link their page there.
runbookUrl: https://docs.example.com/hansard/runbook
