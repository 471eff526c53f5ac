host: ''
zones: []
office:
  name: ''
  seeds: {}
  networks: []
  annotations: {}
  createKeys: false
archive:
  stores: []
  enabled: false
  after: 90d
  redundant: false
  recall: false
  keepUnused: ''
  predecessorGone: ''
  nodeSecret: hansard-backup-keys
  cacheMiB: 128
rotation:
  ca: 0
  clusterKey: 0
restore:
  store: ''
  by: []
  date: ''
  args: []
jobs:
  enabled: null
  createSecrets: true
  image: ''
  egress: []
loadTest:
  enabled: false
  workers: 4
  args: []
  scenario: ''
  resources:
    requests:
      cpu: '1'
      memory: 512Mi
    limits:
      memory: 4Gi
