# `promtool test rules` for what takes hours, which is looked at less often.
rule_files: [alerts.yaml]
evaluation_interval: 5m
tests:
  # Backups of three clusters: the last one is two hours old; there was never one; they are taken, the full one in half an hour.
  - interval: 5m
    input_series:
      - {series: 'kube_cronjob_created{cronjob="hansard-backup",namespace="stopped"}', values: '0x60'}
      - {series: 'kube_cronjob_status_last_successful_time{cronjob="hansard-backup",namespace="stopped"}', values: '0+300x12 3600x48'}
      - {series: 'kube_cronjob_created{cronjob="hansard-backup",namespace="never"}', values: '0x60'}
      - {series: 'kube_cronjob_created{cronjob="hansard-backup",namespace="good"}', values: '0x60'}
      - {series: 'kube_cronjob_status_last_successful_time{cronjob="hansard-backup",namespace="good"}', values: '_x2 600+300x20 6600x5 8700+300x32'}
      # Drills of a week ago, and of nine days ago.
      - {series: 'kube_cronjob_created{cronjob="hansard-backup-drill",namespace="good"}', values: '-9000000x60'}
      - {series: 'kube_cronjob_status_last_successful_time{cronjob="hansard-backup-drill",namespace="good"}', values: '-600000x60'}
      - {series: 'kube_cronjob_created{cronjob="hansard-backup-drill",namespace="stopped"}', values: '-9000000x60'}
      - {series: 'kube_cronjob_status_last_successful_time{cronjob="hansard-backup-drill",namespace="stopped"}', values: '-766800x60'}
    promql_expr_test:
      - expr: count by (namespace) (count_over_time(ALERTS{alertname="HansardBackupMissing"}[4h]))
        eval_time: 2h
        exp_samples: [{labels: '{namespace="never"}', value: 1}]
    alert_rule_test:
      - eval_time: 3h
        alertname: HansardBackupMissing
        exp_alerts:
          - exp_labels: {severity: ticket, namespace: stopped}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardBackupMissing.md
              summary: No backup has been taken for 2h 0m 0s.
              description: A disaster would take all that was said since. The log of the CronJob's last pod says why.
          - exp_labels: {severity: ticket, namespace: never}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardBackupMissing.md
              summary: No backup has been taken for 3h 0m 0s.
              description: A disaster would take all that was said since. The log of the CronJob's last pod says why.
      - eval_time: 3h
        alertname: HansardBackupDrillMissing
        exp_alerts:
          - exp_labels: {severity: ticket, namespace: stopped}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardBackupDrillMissing.md
              summary: No backup has been restored in a drill for 9d 0h 0m 0s.
              description: Nobody knows whether the backups are good. The log of the drill's last pod says what it found.
  - interval: 4m
    input_series:
      - {series: 'hansard_build_info{instance="n0",name="node0",site="boston"}', values: '1x160'}
      - {series: 'hansard_build_info{instance="n2",name="node2",site="boston"}', values: '1x160'}
      - {series: 'hansard_build_info{instance="new",name="node3",site="boston"}', values: '1x160'}
      - {series: 'hansard_build_info{instance="runs-full",name="node4",site="denver"}', values: '1x160'}
      - {series: 'hansard_node_disk_free_bytes{instance="n0"}', values: '100000000000-20000000x160'}
      - {series: 'hansard_node_disk_free_bytes{instance="n1"}', values: '100000000000x160'}
      - {series: 'hansard_node_disk_free_bytes{instance="n2"}', values: '10000000000-20000000x160'}
      # Replaced: it takes 40 GB in within half an hour, and then what all take.
      - {series: 'hansard_node_disk_free_bytes{instance="new"}', values: '100000000000-5000000000x8 60000000000-20000000x152'}
      - {series: 'hansard_node_snapshot_taken_bytes_total{instance="new"}', values: '0+5000000000x8 40000000000x152'}
      # From the fifth hour on it loses 10 GB an hour, and is full in the fifteenth.
      - {series: 'hansard_node_disk_free_bytes{instance="runs-full"}', values: '100000000000x74 100000000000-666666666x85'}
      - {series: 'hansard_node_snapshot_taken_bytes_total{instance="runs-full"}', values: '700x160'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="HansardDiskFillsUp",alertstate="firing",instance="new"}[1d])', eval_time: 10h, exp_samples: []}
      - expr: count by (instance) (ALERTS{alertname="HansardDiskFillsUp",alertstate="firing",instance="runs-full"})
        eval_time: 8h
        exp_samples: [{labels: '{instance="runs-full"}', value: 1}]
    alert_rule_test:
      # 7 GB are left, and 300 MB less with each hour: 23 h 20 min.
      - eval_time: 10h
        alertname: HansardDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: ticket, instance: n2, name: node2, site: boston}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardDiskFillsUp.md
              summary: The disk of node2 in boston will be full on 1970-01-02 09:20:00 +0000 UTC.
              description: Grow its volume before. Below 512 MiB the node takes no more messages.
          - exp_labels: {severity: ticket, instance: runs-full, name: node4, site: denver}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardDiskFillsUp.md
              summary: The disk of node4 in denver will be full on 1970-01-01 15:00:00 +0000 UTC.
              description: Grow its volume before. Below 512 MiB the node takes no more messages.
  # Nobody takes backups. Elsewhere they are taken: by a worker, and by a CronJob. Of two places one has stopped, and one has never worked.
  - interval: 5m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '13x100'}
      - {series: 'hansard_node_worker_still_seconds{worker="search",shard="aa"}', values: '0x100'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardNoBackups",alertstate="firing"}', eval_time: 5h, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertname="HansardNoBackups",alertstate="firing"})
        eval_time: 7h
        exp_samples: [{labels: '{alertname="HansardNoBackups"}', value: 1}]
  - interval: 5m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '13x100'}
      - {series: 'hansard_node_worker_still_seconds{worker="backup",shard="aa"}', values: '0x100'}
      - {series: 'hansard_node_worker_still_seconds{worker="backup-bucket",shard="aa"}', values: '0x12 300+300x88'}
      - {series: 'hansard_node_worker_still_seconds{worker="backup-wrong",shard="aa"}', values: '0+300x100'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardBackupsStopped"}', eval_time: 6h, exp_samples: []}
      - expr: count by (alertname, severity, worker) (ALERTS{worker!="",alertstate="firing"})
        eval_time: 8h
        exp_samples:
          - {labels: '{alertname="HansardWorkerStandsStill",severity="ticket",worker="backup-bucket"}', value: 1}
          - {labels: '{alertname="HansardWorkerStandsStill",severity="ticket",worker="backup-wrong"}', value: 1}
          - {labels: '{alertname="HansardBackupsStopped",severity="page",worker="backup-bucket"}', value: 1}
          - {labels: '{alertname="HansardBackupsStopped",severity="page",worker="backup-wrong"}', value: 1}
  # On Kubernetes: backups that stopped, those that never worked, and good ones. In another office the node leads `meta` alone, and hears of no worker.
  - interval: 5m
    input_series:
      - {series: 'kube_cronjob_created{cronjob="hansard-backup",namespace="stopped"}', values: '0x100'}
      - {series: 'kube_cronjob_status_last_successful_time{cronjob="hansard-backup",namespace="stopped"}', values: '0+300x12 3600x88'}
      - {series: 'kube_cronjob_created{cronjob="hansard-backup",namespace="never"}', values: '0x100'}
      - {series: 'kube_cronjob_created{cronjob="hansard-backup",namespace="good"}', values: '0x100'}
      - {series: 'kube_cronjob_status_last_successful_time{cronjob="hansard-backup",namespace="good"}', values: '0+300x100'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardBackupsStopped"}', eval_time: 6h, exp_samples: []}
      - expr: count by (namespace) (ALERTS{alertname="HansardBackupsStopped",alertstate="firing"})
        eval_time: 8h
        exp_samples: [{labels: '{namespace="stopped"}', value: 1}, {labels: '{namespace="never"}', value: 1}]
  - interval: 5m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '1x100'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardNoBackups"}', eval_time: 8h, exp_samples: []}
  - interval: 5m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '13x100'}
      - {series: 'kube_cronjob_created{cronjob="hansard-backup",namespace="hansard"}', values: '0x100'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardNoBackups"}', eval_time: 8h, exp_samples: []}
  # Two offices take backups in namespaces of one name, and Denver's stop. A disk hangs there, and a router of 0.1 is left over.
  - interval: 1m
    input_series:
      - {series: 'kube_cronjob_status_last_successful_time{cluster="b",cronjob="hansard-backup",namespace="hansard"}', values: '0+60x90'}
      - {series: 'kube_cronjob_status_last_successful_time{cluster="d",cronjob="hansard-backup",namespace="hansard"}', values: '0x90'}
      - {series: 'hansard_build_info{cluster="b",instance="n",version="0.2.0"}', values: '1x90'}
      - {series: 'hansard_build_info{cluster="d",instance="n",version="0.2.0"}', values: '1x90'}
      - {series: 'hansard_node_log_queue_depth{cluster="b",instance="n"}', values: '30x90'}
      - {series: 'hansard_node_fsyncs_total{cluster="b",instance="n"}', values: '0+600x90'}
      - {series: 'hansard_node_log_queue_depth{cluster="d",instance="n"}', values: '0x60 30x30'}
      - {series: 'hansard_node_fsyncs_total{cluster="d",instance="n"}', values: '7x90'}
      - {series: 'hansard_router_links{cluster="d",instance="r"}', values: '_x60 2x30'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname=~"Hansard(LogQueueLong|BackupMissing|ReleasesMixed)"}[1h])', eval_time: 55m, exp_samples: []}
      - expr: count by (alertname, cluster) (ALERTS{alertname=~"Hansard(LogQueueLong|BackupMissing|ReleasesMixed)"})
        eval_time: 80m
        exp_samples:
          - {labels: '{alertname="HansardLogQueueLong",cluster="d"}', value: 1}
          - {labels: '{alertname="HansardBackupMissing",cluster="d"}', value: 1}
          - {labels: '{alertname="HansardReleasesMixed"}', value: 1}
  # No schedule has ever reached the nodes. The only node is away for an hour in the night, which does not have the day begin anew.
  # In the 30th hour backups work.
  - interval: 5m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '13x200 stale _x11 13x180'}
      - {series: 'hansard_node_worker_still_seconds{worker="search",shard="aa"}', values: '0x390'}
      - {series: 'hansard_node_worker_still_seconds{worker="backup",shard="aa"}', values: '_x360 0x30'}
    alert_rule_test:
      - {eval_time: 24h, alertname: HansardNoBackupsForADay, exp_alerts: []}
      - eval_time: 26h
        alertname: HansardNoBackupsForADay
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardNoBackupsForADay.md
              summary: For a day nobody has taken a backup of this cluster, as far as anything tells.
              description: A disaster would take all that was said. No schedule of backups reaches the nodes, or there is none.
      - {eval_time: 30h, alertname: HansardNoBackupsForADay, exp_alerts: []}
  # The only schedule is forgotten after three hours, and none takes its place.
  - interval: 5m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '13x340'}
      - {series: 'hansard_node_worker_still_seconds{worker="backup",shard="aa"}', values: '0x36 stale'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="HansardNoBackupsForADay"}[2d])', eval_time: 26h, exp_samples: []}
      - expr: ALERTS{alertname="HansardNoBackupsForADay"}
        eval_time: 28h
        exp_samples: [{labels: 'ALERTS{alertname="HansardNoBackupsForADay",alertstate="firing",severity="page"}', value: 1}]
  # A company that has switched both off; and one whose CronJob takes the backups.
  - interval: 5m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '13x320'}
      - {series: 'hansard:backups_unwatched', values: '1x320'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname=~"HansardNoBackups.*"}[2d])', eval_time: 26h, exp_samples: []}
  - interval: 5m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '13x320'}
      - {series: 'kube_cronjob_created{cronjob="hansard-backup",namespace="hansard"}', values: '0x320'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname=~"HansardNoBackups.*"}[2d])', eval_time: 26h, exp_samples: []}
  # The identity provider is away from the third hour on.
  - interval: 5m
    input_series:
      - {series: 'hansard_router_keys_age_seconds{instance="r0"}', values: '0x36 0+300x250'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardKeysEnd"}', eval_time: 20h, exp_samples: []}
      - expr: ALERTS{alertname="HansardKeysEnd",alertstate="firing"}
        eval_time: 22h
        exp_samples: [{labels: 'ALERTS{alertname="HansardKeysEnd",alertstate="firing",severity="page"}', value: 1}]
