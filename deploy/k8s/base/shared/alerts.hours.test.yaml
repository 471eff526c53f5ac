# `promtool test rules` for alerts that take hours, with a longer evaluation interval.
rule_files: [alerts.yaml]
evaluation_interval: 5m
tests:
  # Three clusters: the last backup is two hours old; none ever succeeded; backups work, and a full one takes 30 min.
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
              summary: No backup has succeeded for 2h 0m 0s.
              description: A disaster would lose all messages since the last backup. Read the log of the latest Job.
          - exp_labels: {severity: ticket, namespace: never}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardBackupMissing.md
              summary: No backup has succeeded for 3h 0m 0s.
              description: A disaster would lose all messages since the last backup. Read the log of the latest Job.
      - eval_time: 3h
        alertname: HansardBackupDrillMissing
        exp_alerts:
          - exp_labels: {severity: ticket, namespace: stopped}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardBackupDrillMissing.md
              summary: No backup restore test has succeeded for 9d 0h 0m 0s.
              description: The backups may not be restorable. Read the log of the latest hansard-backup-drill Job.
  - interval: 4m
    input_series:
      - {series: 'hansard_build_info{instance="n0",name="node0",site="boston"}', values: '1x160'}
      - {series: 'hansard_build_info{instance="n2",name="node2",site="boston"}', values: '1x160'}
      - {series: 'hansard_build_info{instance="new",name="node3",site="boston"}', values: '1x160'}
      - {series: 'hansard_build_info{instance="runs-full",name="node4",site="denver"}', values: '1x160'}
      - {series: 'hansard_node_disk_free_bytes{instance="n0"}', values: '100000000000-20000000x160'}
      - {series: 'hansard_node_disk_free_bytes{instance="n1"}', values: '100000000000x160'}
      - {series: 'hansard_node_disk_free_bytes{instance="n2"}', values: '10000000000-20000000x160'}
      # A replacement node receives 40 GB in half an hour, and then grows at the normal rate.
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
              description: Enlarge the volume. The node stops accepting messages below 512 MiB of free space.
          - exp_labels: {severity: ticket, instance: runs-full, name: node4, site: denver}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardDiskFillsUp.md
              summary: The disk of node4 in denver will be full on 1970-01-01 15:00:00 +0000 UTC.
              description: Enlarge the volume. The node stops accepting messages below 512 MiB of free space.
  # One cluster has no backups, and others use a worker or a CronJob. One schedule has stopped, and one never worked.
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
  # CronJobs that stopped, never worked, or work. In another office, the node leads only `meta` and reports no worker.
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
  # Two offices use the same namespace. Denver's backups stop, a disk hangs there, and a 0.1 router is still running.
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
  # No schedule has registered. The only node is down for an hour, which must not reset the timer. Backups start working
  # in the 30th hour.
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
              summary: No backup schedule has been detected for a day.
              description: A disaster could lose all messages. Set up a schedule, or check that it can reach the nodes.
      - {eval_time: 30h, alertname: HansardNoBackupsForADay, exp_alerts: []}
  # The only schedule is removed after three hours, and is not replaced.
  - interval: 5m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '13x340'}
      - {series: 'hansard_node_worker_still_seconds{worker="backup",shard="aa"}', values: '0x36 stale'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="HansardNoBackupsForADay"}[2d])', eval_time: 26h, exp_samples: []}
      - expr: ALERTS{alertname="HansardNoBackupsForADay"}
        eval_time: 28h
        exp_samples: [{labels: 'ALERTS{alertname="HansardNoBackupsForADay",alertstate="firing",severity="page"}', value: 1}]
  # One company has disabled both alerts, and another uses the CronJob.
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
  # The identity provider is down from the third hour.
  - interval: 5m
    input_series:
      - {series: 'hansard_router_keys_age_seconds{instance="r0"}', values: '0x36 0+300x250'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardKeysEnd"}', eval_time: 20h, exp_samples: []}
      - expr: ALERTS{alertname="HansardKeysEnd",alertstate="firing"}
        eval_time: 22h
        exp_samples: [{labels: 'ALERTS{alertname="HansardKeysEnd",alertstate="firing",severity="page"}', value: 1}]
  # Shards are degraded and forming for the first hour.
  - interval: 5m
    input_series:
      - {series: 'hansard_node_degraded_shards{instance="n0"}', values: '2x11 0x12'}
      - {series: 'hansard_node_forming_shards{instance="n0"}', values: '1x11 0x12'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardRedundancyLow",alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: count(ALERTS{alertname="HansardRedundancyLow",alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 1}]
      - {expr: 'ALERTS{alertname="HansardRedundancyLow"}', eval_time: 90m, exp_samples: []}
      - {expr: 'ALERTS{alertname="HansardShardsForming",alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: count(ALERTS{alertname="HansardShardsForming",alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 1}]
      - {expr: 'ALERTS{alertname="HansardShardsForming"}', eval_time: 90m, exp_samples: []}
  # A node has nothing to lead in the first two hours. A shard is full from the fourth hour.
  - interval: 5m
    input_series:
      - {series: 'hansard_node_surplus_nodes{instance="n0"}', values: '1x23 0x48'}
      - {series: 'hansard_node_full_shards{instance="n0"}', values: '0x47 1x24'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardTooFewShards",alertstate="firing"}', eval_time: 30m, exp_samples: []}
      - expr: count(ALERTS{alertname="HansardTooFewShards",alertstate="firing"})
        eval_time: 90m
        exp_samples: [{labels: '{}', value: 1}]
      - {expr: 'ALERTS{alertname="HansardTooFewShards"}', eval_time: 3h, exp_samples: []}
      - expr: count(ALERTS{alertname="HansardTooFewShards",alertstate="firing"})
        eval_time: 330m
        exp_samples: [{labels: '{}', value: 1}]
  # Archiving works in one cluster, has stopped in another, and has never succeeded in a third. Copies are repaired
  # after an hour in the first, and before the first scrape in the second.
  - interval: 5m
    input_series:
      - {series: 'hansard_worker_archive_last_success_timestamp_seconds{cluster="good",instance="w"}', values: '0x11 3600x71 25200x71 46800x71 68400x71 90000x20'}
      - {series: 'hansard_worker_archive_last_success_timestamp_seconds{cluster="stopped",instance="w"}', values: '600x320'}
      - {series: 'hansard_worker_archive_last_success_timestamp_seconds{cluster="never",instance="w"}', values: '0x320'}
      - {series: 'hansard_worker_archive_repaired_copies_total{cluster="good",instance="w"}', values: '0x11 1x308'}
      - {series: 'hansard_worker_archive_repaired_copies_total{cluster="stopped",instance="w"}', values: '3x320'}
      - {series: 'hansard_worker_archive_repaired_copies_total{cluster="never",instance="w"}', values: '0x320'}
    promql_expr_test:
      - expr: &archive count by (alertname, cluster) (ALERTS{alertname=~"HansardArchive.*"})
        eval_time: 23h
        exp_samples:
          - {labels: '{alertname="HansardArchiveCopiesRepaired",cluster="good"}', value: 1}
          - {labels: '{alertname="HansardArchiveCopiesRepaired",cluster="stopped"}', value: 1}
      - expr: *archive
        eval_time: 26h
        exp_samples:
          - {labels: '{alertname="HansardArchiveBehind",cluster="stopped"}', value: 1}
          - {labels: '{alertname="HansardArchiveBehind",cluster="never"}', value: 1}
