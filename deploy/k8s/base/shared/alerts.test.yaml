# `promtool test rules`: each alert fires when it should, and not before.
rule_files: [alerts.yaml]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - {series: 'hansard_node_shard_leads{shard="aa",instance="n0"}', values: '1x4 0x20'}
      - {series: 'hansard_node_shard_leads{shard="aa",instance="n1"}', values: '0x24'}
      - {series: 'hansard_node_shard_leads{shard="bb",instance="n0"}', values: '0x24'}
      - {series: 'hansard_node_shard_leads{shard="bb",instance="n1"}', values: '1x24'}
      - {series: 'hansard_node_shard_name{shard="aa",name="3",instance="n0"}', values: '1x24'}
      - {series: 'hansard_node_shard_name{shard="aa",name="-",instance="n1"}', values: '1x4'}
      - {series: 'hansard_node_shard_name{shard="aa",name="3",instance="n1"}', values: '_x5 1x19'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HansardShardWithoutLeader, exp_alerts: []}
      - eval_time: 3m
        alertname: HansardShardWithoutLeader
        exp_alerts:
          - exp_labels: {severity: page, shard: aa, name: "3"}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardShardWithoutLeader.md
              summary: Shard 3 has no leader and cannot accept messages.
              description: >-
                The shard needs two of its three voters. Find the unreachable nodes with `hansard cluster status`, and
                bring them back with their existing disks.
  - interval: 1m
    input_series:
      - {series: 'hansard_node_shard_name{shard="aa",name="0",instance="n0"}', values: '1x30'}
      - {series: 'hansard_node_shard_name{shard="bb",name="1",instance="n0"}', values: '1x30'}
      - {series: 'hansard_node_leaders{instance="n0"}', values: '2x30'}
      - {series: 'hansard_router_links{instance="r0"}', values: '3x30'}
      - {series: 'hansard_ready{instance="r0"}', values: '1x30'}
      - {series: 'hansard_ready{instance="n0"}', values: '0x30'}
      - {series: 'hansard_build_info{instance="n0",version="0.2.0"}', values: '1x30'}
      - {series: 'hansard_build_info{instance="n1",version="0.2.0"}', values: '1x30'}
      - {series: 'hansard_build_info{instance="r0",version="0.2.0"}', values: '1x30'}
      - {series: 'process_open_fds{instance="n0"}', values: '900x30'}
      - {series: 'process_max_fds{instance="n0"}', values: '1024x30'}
      - {series: 'process_open_fds{instance="other"}', values: '900x30'}
      - {series: 'process_max_fds{instance="other"}', values: '1024x30'}
      - {series: 'hansard_node_fsync_seconds_bucket{instance="n0",le="0.064"}', values: '0+97x30'}
      - {series: 'hansard_node_fsync_seconds_bucket{instance="n0",le="0.256"}', values: '0+100x30'}
      - {series: 'hansard_node_fsync_seconds_bucket{instance="n0",le="+Inf"}', values: '0+100x30'}
      - {series: 'hansard_node_shard_term{shard="aa",instance="n0"}', values: '1+1x30'}
      - {series: 'hansard_node_shard_term{shard="bb",instance="n0"}', values: '7x30'}
      - {series: 'hansard_node_shard_replication_lag_entries{shard="aa",instance="n0"}', values: '20000x30'}
      - {series: 'hansard_node_shard_replication_lag_entries{shard="bb",instance="n1"}', values: '10x30'}
      - {series: 'hansard_node_shard_apply_lag_entries{shard="aa",instance="n0"}', values: '10x30'}
      - {series: 'hansard_node_shard_apply_lag_entries{shard="bb",instance="n0"}', values: '20000x30'}
      - {series: 'hansard_node_shard_apply_lag_entries{shard="cc",instance="n0"}', values: '200x30'}
      - {series: 'hansard_node_shard_applied_index{shard="cc",instance="n0"}', values: '77x30'}
      - {series: 'hansard_node_shard_apply_lag_entries{shard="dd",instance="n0"}', values: '200x30'}
      - {series: 'hansard_node_shard_applied_index{shard="dd",instance="n0"}', values: '77+9x30'}
      - {series: 'hansard_node_worker_still_seconds{worker="export",shard="aa"}', values: '0x5 7200x25'}
      - {series: 'hansard_node_worker_still_seconds{worker="search",shard="aa"}', values: '60x30'}
      - {series: 'hansard_digests_failed_total{instance="n0"}', values: '0+1x30'}
      - {series: 'hansard_digests_sent_total{instance="n0"}', values: '3x30'}
      - {series: 'hansard_node_search_behind_seconds{worker="search@n0",instance="n0"}', values: '1x30'}
      - {series: 'hansard_node_search_behind_seconds{worker="search@n1",instance="n0"}', values: '1+60x30'}
      - {series: 'hansard_node_checkpoint_behind_seconds{shard="aa",instance="n0"}', values: '0x5 60+60x25'}
      - {series: 'hansard_node_checkpoint_behind_seconds{shard="bb",instance="n0"}', values: '1x30'}
      - {series: 'hansard_scan_away_seconds{instance="n0"}', values: '0x5 0+60x25'}
      - {series: 'hansard_scan_oldest_waiting_seconds{instance="n0"}', values: '0x5 600+60x25'}
      - {series: 'hansard_scan_signatures_age_seconds{instance="n0"}', values: '90000+60x30'}
      - {series: 'hansard_node_accepting{instance="n0"}', values: '1x5 0x25'}
      - {series: 'hansard_node_log_queue_depth{instance="n0"}', values: '5x5 5000x25'}
      - {series: 'hansard_node_clock_seconds{instance="n0"}', values: '0+60x30'}
      - {series: 'hansard_node_clock_seconds{instance="n1"}', values: '-10+60x30'}
      - {series: 'hansard_node_clocks_disbelieved_seconds{instance="n0"}', values: '0x5 90000x25'}
      - {series: 'hansard_router_directory_age_seconds{instance="r0"}', values: '0.2x5 40x25'}
      - {series: 'process_start_time_seconds{instance="r0"}', values: '0x30'}
      - {series: 'hansard_router_feed_holes_total{instance="r0"}', values: '0x5 1x25'}
      - {series: 'hansard_router_upstream_failures_total{instance="r0",reason="OUTCOME_UNKNOWN"}', values: '0+300x30'}
      - {series: 'hansard_router_jwks_failures_total{instance="r0"}', values: '0+1x30'}
      - {series: 'hansard_router_ldap_failures_total{instance="r0"}', values: '0+1x30'}
      - {series: 'hansard_router_ldap_looks_total{instance="r0"}', values: '9x30'}
      - {series: 'hansard_router_ldap_leavers_held{instance="r0"}', values: '0x5 70x25'}
      - {series: 'hansard_node_policy_group_left_timestamp_seconds{instance="n0"}', values: '0x5 360x25'}
      - {series: 'hansard_node_accounts_stopped{instance="n0"}', values: '0x5 1x25'}
      - {series: 'hansard_router_flood_messages_total{instance="r0"}', values: '0x5 0+900x25'}
      - {series: 'hansard_router_flood_messages_total{instance="r1"}', values: '0+60x30'}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"}) by (alertname, shard)
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HansardShardLeaderChanges",shard="aa"}', value: 1}
          - {labels: '{alertname="HansardReplicaBehind",shard="aa"}', value: 1}
          - {labels: '{alertname="HansardReplicaStuck",shard="cc"}', value: 1}
          - {labels: '{alertname="HansardApplyBehind",shard="bb"}', value: 1}
          - {labels: '{alertname="HansardCheckpointsBehind",shard="aa"}', value: 1}
          - {labels: '{alertname="HansardNodeNotAccepting"}', value: 1}
          - {labels: '{alertname="HansardWorkerStandsStill"}', value: 1}
          - {labels: '{alertname="HansardDigestsNotSent"}', value: 1}
          - {labels: '{alertname="HansardSearchBehind"}', value: 1}
          - {labels: '{alertname="HansardScannerAway"}', value: 1}
          - {labels: '{alertname="HansardFilesWait"}', value: 1}
          - {labels: '{alertname="HansardClockOff"}', value: 1}
          - {labels: '{alertname="HansardClocksNotBelieved"}', value: 1}
          - {labels: '{alertname="HansardLogQueueLong"}', value: 1}
          - {labels: '{alertname="HansardRouterDirectoryStale"}', value: 1}
          - {labels: '{alertname="HansardFeedHoles"}', value: 1}
          - {labels: '{alertname="HansardUpstreamFailures"}', value: 1}
          - {labels: '{alertname="HansardKeysNotFetched"}', value: 1}
          - {labels: '{alertname="HansardDirectoryNotRead"}', value: 1}
          - {labels: '{alertname="HansardLeaversHeld"}', value: 1}
          - {labels: '{alertname="HansardPolicyGroupLeft"}', value: 1}
          - {labels: '{alertname="HansardAccountStopped"}', value: 1}
          - {labels: '{alertname="HansardAccountFloods"}', value: 1}
          - {labels: '{alertname="HansardNotReady"}', value: 1}
          - {labels: '{alertname="HansardDescriptorsShort"}', value: 1}
          - {labels: '{alertname="HansardFsyncSlow"}', value: 1}
  # One disk stalls for five minutes, and another for half a minute.
  - interval: 15s
    input_series:
      - {series: 'hansard_node_disk_slow{instance="n0"}', values: '0x3 1x19 0x8'}
      - {series: 'hansard_node_disk_slow{instance="n1"}', values: '0x6 1x1 0x23'}
      - {series: 'hansard_build_info{instance="n0",name="node1",site="denver"}', values: '1x32'}
      - {series: 'hansard_build_info{instance="n1",name="node2",site="boston"}', values: '1x32'}
    alert_rule_test:
      - {eval_time: 105s, alertname: HansardDiskStalled, exp_alerts: []}
      - eval_time: 2m
        alertname: HansardDiskStalled
        exp_alerts:
          - exp_labels: {severity: page, instance: n0, name: node1, site: denver}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardDiskStalled.md
              summary: The disk of node1 in denver hangs or is very slow.
              description: >-
                Its shards cannot tolerate another failure. Stop no other node, and repair or replace the disk.
      - {eval_time: 7m, alertname: HansardDiskStalled, exp_alerts: []}
  # One node cannot repair its damage, and misses the deadline of an erasure. Two others repair theirs.
  - interval: 1m
    input_series:
      - {series: 'hansard_node_disk_damaged{instance="n0"}', values: '0 0 1x10'}
      - {series: 'hansard_node_erasure_age_seconds{instance="n0"}', values: '2940+60x12'}
      - {series: 'hansard_node_erasure_deadline_seconds{instance="n0"}', values: '3600x12'}
      - {series: 'hansard_node_disk_repaired_timestamp_seconds{instance="n1",path="/data"}', values: '0x11 720'}
      - {series: 'hansard_node_log_damaged_reads_total{instance="n2"}', values: '0x11 1'}
      - {series: 'hansard_build_info{instance="n0",name="node1",site="denver"}', values: '1x12'}
      - {series: 'hansard_build_info{instance="n1",name="node2",site="denver"}', values: '1x12'}
      - {series: 'hansard_build_info{instance="n2",name="node3",site="denver"}', values: '1x12'}
    promql_expr_test:
      - expr: &upkeep count by (alertname) (ALERTS{alertname=~"Hansard(DiskDamaged|DiskRepaired|ErasureOverdue)",alertstate="firing"})
        eval_time: 11m
        exp_samples: []
      - expr: *upkeep
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="HansardDiskDamaged"}', value: 1}
          - {labels: '{alertname="HansardDiskRepaired"}', value: 2}
          - {labels: '{alertname="HansardErasureOverdue"}', value: 1}
  # n0 loses its stores, n1 fails to read one object, and n2 has a single failure.
  - interval: 1m
    input_series:
      - {series: 'hansard_node_archive_unreadable{instance="n0"}', values: '0 0 1x8 0x10'}
      - {series: 'hansard_node_archive_unreadable{instance="n1"}', values: '0x20'}
      - {series: 'hansard_node_archive_fetch_failures_total{instance="n0"}', values: '0+10x10 100x9'}
      - {series: 'hansard_node_archive_fetch_failures_total{instance="n1"}', values: '0 0 10x18'}
      - {series: 'hansard_node_archive_fetch_failures_total{instance="n2"}', values: '0 0 1x18'}
      - {series: 'hansard_build_info{instance="n0",name="node1",site="denver"}', values: '1x20'}
      - {series: 'hansard_build_info{instance="n1",name="node2",site="denver"}', values: '1x20'}
      - {series: 'hansard_build_info{instance="n2",name="node3",site="denver"}', values: '1x20'}
    promql_expr_test:
      - expr: &reads count by (alertname, name) (ALERTS{alertname=~"HansardArchive.*",alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: *reads
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="HansardArchiveUnreadable",name="node1"}', value: 1}
          - {labels: '{alertname="HansardArchiveFetchesFail",name="node2"}', value: 1}
      - {expr: *reads, eval_time: 20m, exp_samples: [{labels: '{alertname="HansardArchiveFetchesFail",name="node2"}', value: 1}]}
  # The worker finds two lost objects, which are then recovered.
  - interval: 1m
    input_series:
      - {series: 'hansard_worker_archive_lost_objects{instance="w"}', values: '0 0 2 2 0'}
    promql_expr_test:
      - {expr: &lost 'count(ALERTS{alertname="HansardArchiveObjectsLost"})', eval_time: 1m, exp_samples: []}
      - {expr: *lost, eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *lost, eval_time: 4m, exp_samples: []}
  # A backup finds a gap.
  - interval: 1m
    input_series:
      - {series: 'hansard_node_backup_gaps_total{instance="n0"}', values: '0x4 2x400'}
    promql_expr_test:
      - {expr: &gap 'count(ALERTS{alertname="HansardBackupGap"})', eval_time: 4m, exp_samples: []}
      - {expr: *gap, eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *gap, eval_time: 370m, exp_samples: []}
  # Crash loops under systemd and in a container, and one of an unrelated process.
  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{instance="n0"}', values: '1 _ _ 2 _ _ 3 _ _ 4 _x20'}
      - {series: 'hansard_build_info{instance="n0",name="n0"}', values: '1 stale _ 1 stale _ 1 stale _ 1 stale _x19'}
      - {series: 'process_start_time_seconds{instance="10.0.0.7:7502",pod="hansard-router-x"}', values: '1 2 3 4 4x26'}
      - {series: 'hansard_build_info{instance="10.0.0.7:7502",pod="hansard-router-x",name="r"}', values: '1x30'}
      - {series: 'process_start_time_seconds{instance="other"}', values: '1 2 3 4 5 5x25'}
      - {series: 'process_start_time_seconds{instance="upgraded"}', values: '1x10 2x20'}
      - {series: 'hansard_build_info{instance="upgraded"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: HansardRestarts
        exp_alerts:
          - exp_labels: {severity: ticket, instance: n0}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardRestarts.md
              summary: n0 keeps restarting.
              description: Check the log for storage errors, and check whether the process ran out of memory.
          - exp_labels: {severity: ticket, instance: "10.0.0.7:7502", pod: hansard-router-x}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardRestarts.md
              summary: hansard-router-x keeps restarting.
              description: Check the log for storage errors, and check whether the process ran out of memory.
  # A replacement node receives its shards in turn. The second shard waits for ten minutes.
  - interval: 1m
    input_series:
      - {series: 'hansard_node_snapshot_taken_bytes_total{instance="n2"}', values: '0+1500000000x20 30000000000x20'}
      - {series: 'hansard_node_shard_apply_lag_entries{instance="n2",shard="aa"}', values: '2000000x10 0x30'}
      - {series: 'hansard_node_shard_applied_index{instance="n2",shard="aa"}', values: '0x10 2000000+10x30'}
      - {series: 'hansard_node_shard_apply_lag_entries{instance="n2",shard="bb"}', values: '2000000x20 0x20'}
      - {series: 'hansard_node_shard_applied_index{instance="n2",shard="bb"}', values: '0x20 2000000+10x20'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname=~"HansardReplicaStuck|HansardApplyBehind",alertstate="firing"}[1h])', eval_time: 40m, exp_samples: []}
  # Five requests per second are refused for lack of permission.
  - interval: 1m
    input_series:
      - {series: 'hansard_router_upstream_failures_total{instance="r0",reason="NOT_MEMBER"}', values: '0+300x30'}
      - {series: 'hansard_router_upstream_failures_total{instance="r0",reason="NO_LEADER"}', values: '0x10 2x20'}
    alert_rule_test:
      - {eval_time: 20m, alertname: HansardUpstreamFailures, exp_alerts: []}
  # One of two routers stops permanently, as do a node and an unrelated process.
  - interval: 1m
    input_series:
      - {series: 'hansard_router_links{instance="r0"}', values: '3x100'}
      - {series: 'hansard_router_links{instance="r1"}', values: '3x60 stale'}
      - {series: 'hansard_ready{instance="r1"}', values: '1x60 stale'}
      - {series: 'up{instance="r0"}', values: '1x100'}
      - {series: 'up{instance="r1"}', values: '1x60 0x40'}
      - {series: 'up{instance="n0"}', values: '1x60 0x40'}
      - {series: 'up{instance="other"}', values: '1x60 0x40'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardNotReady",alertstate="firing"}', eval_time: 70m, exp_samples: []}
      - expr: ALERTS{alertname="HansardNotReady",alertstate="firing"}
        eval_time: 90m
        exp_samples: [{labels: 'ALERTS{alertname="HansardNotReady",alertstate="firing",instance="r1",severity="ticket"}', value: 1}]
  # A new cluster: its routers wait for nodes whose image is being fetched.
  - interval: 15s
    input_series:
      - {series: 'hansard_router_directory_age_seconds{instance="r0"}', values: '86400x12 0.2x28'}
      - {series: 'process_start_time_seconds{instance="r0"}', values: '0x40'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="HansardRouterDirectoryStale",alertstate="firing"}[1h])', eval_time: 10m, exp_samples: []}
  # Normal operation: n1 is down for a minute to upgrade, n0 takes over its shard, and a full backup takes 30 min.
  - interval: 15s
    input_series:
      - {series: 'up{instance="n1"}', values: '1x20 0x3 1x216'}
      - {series: 'process_start_time_seconds{instance="n1"}', values: '0x20 stale _ _ _ 360x216'}
      - {series: 'hansard_build_info{instance="n0",version="0.1.0"}', values: '1x240'}
      - {series: 'hansard_build_info{instance="n1",version="0.1.0"}', values: '1x20 stale'}
      - {series: 'hansard_build_info{instance="n1",version="0.2.0"}', values: '_x24 1x216'}
      - {series: 'hansard_ready{instance="n0"}', values: '1x240'}
      - {series: 'hansard_ready{instance="n1"}', values: '1x20 stale _ _ _ 0x4 1x212'}
      - {series: 'hansard_node_shards{instance="n0"}', values: '2x240'}
      - {series: 'hansard_node_known_leaders{instance="n0"}', values: '2x20 1 2x219'}
      - {series: 'hansard_node_leaders{instance="n0"}', values: '1x20 2x40 1x180'}
      - {series: 'hansard_node_leaders{instance="n1"}', values: '1x20 stale _ _ _ 0x36 1x180'}
      - {series: 'hansard_node_hears{instance="n0",node="a"}', values: '1x240'}
      - {series: 'hansard_node_hears{instance="n0",node="b"}', values: '1x20 0x3 1x216'}
      - {series: 'hansard_node_shard_name{shard="aa",name="0",instance="n0"}', values: '1x240'}
      - {series: 'hansard_node_shard_leads{shard="aa",instance="n0"}', values: '0x21 1x39 0x180'}
      - {series: 'hansard_node_shard_leads{shard="aa",instance="n1"}', values: '1x20 stale _ _ _ 0x36 1x180'}
      - {series: 'hansard_node_shard_term{shard="aa",instance="n0"}', values: '7x20 8x40 9x180'}
      - {series: 'hansard_node_shard_replication_lag_entries{shard="aa",instance="n0"}', values: '_x21 20000x8 0x31 stale'}
      - {series: 'hansard_node_shard_apply_lag_entries{shard="aa",instance="n1"}', values: '0x20 stale _ _ _ 20000x4 0x212'}
      - {series: 'hansard_node_shard_applied_index{shard="aa",instance="n1"}', values: '90000x20 stale _ _ _ 90000+5000x4 110000x212'}
      - {series: 'hansard_node_worker_still_seconds{worker="backup",shard="aa"}', values: '0x60 15+15x120 0x60'}
      - {series: 'hansard_node_search_behind_seconds{worker="search@n1",instance="n0"}', values: '1x20 16+15x8 1x212'}
      - {series: 'hansard_node_checkpoint_behind_seconds{shard="aa",instance="n0"}', values: '_x21 3 0x38 stale'}
      - {series: 'hansard_router_links{instance="r0"}', values: '2x20 1x3 2x217'}
      - {series: 'hansard_router_directory_age_seconds{instance="r0"}', values: '0.2x20 3 0.2x219'}
      - {series: 'process_start_time_seconds{instance="r0"}', values: '-9000x240'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[2h])', eval_time: 1h, exp_samples: []}
      # The alert is only pending, because releases may be mixed for two days.
      - {expr: 'count by (alertname) (ALERTS)', eval_time: 1h, exp_samples: [{labels: '{alertname="HansardReleasesMixed"}', value: 1}]}
  # One of three nodes disappears with all its series. It held the last voter of shard 7.
  - interval: 15s
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '7x60'}
      - {series: 'hansard_node_leaders{instance="n1"}', values: '6x60'}
      - {series: 'hansard_node_leaders{instance="n2"}', values: '1x4 stale'}
      - {series: 'hansard_node_shards{instance="n0"}', values: '13x60'}
      - {series: 'hansard_node_shards{instance="n1"}', values: '13x60'}
      - {series: 'hansard_node_known_leaders{instance="n0"}', values: '13x4 12x56'}
      - {series: 'hansard_node_known_leaders{instance="n1"}', values: '13x4 12x56'}
      - {series: 'hansard_node_hears{instance="n0",node="a"}', values: '1x60'}
      - {series: 'hansard_node_hears{instance="n0",node="b"}', values: '1x60'}
      - {series: 'hansard_node_hears{instance="n0",node="c"}', values: '1x4 0x56'}
      - {series: 'hansard_node_hears{instance="n1",node="a"}', values: '1x60'}
      - {series: 'hansard_node_hears{instance="n1",node="b"}', values: '1x60'}
      - {series: 'hansard_node_hears{instance="n1",node="c"}', values: '1x4 0x56'}
      - {series: 'hansard_node_hears{instance="n2",node="c"}', values: '1x4 stale'}
      - {series: 'hansard_router_links{instance="r0"}', values: '3x60'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 1m, exp_samples: []}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="HansardNodeDown",alertstate="firing",node="c",severity="page"}', value: 1}
          - {labels: 'ALERTS{alertname="HansardShardsNotLed",alertstate="firing",severity="page"}', value: 1}
  # All processes are down, or Prometheus cannot reach them.
  - interval: 15s
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '13x4 stale'}
      - {series: 'hansard_router_links{instance="r0"}', values: '3x4 stale'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 2m, exp_samples: []}
      - expr: count(ALERTS{alertstate="firing",severity="page"}) by (alertname)
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="HansardNoNodes"}', value: 1}
          - {labels: '{alertname="HansardNoRouters"}', value: 1}
  # Three nodes run, and one of them is not scraped.
  - interval: 1m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '7x20'}
      - {series: 'hansard_node_leaders{instance="n1"}', values: '6x20'}
      - {series: 'hansard_build_info{instance="n0",process="node",name="a",site="main"}', values: '1x20'}
      - {series: 'hansard_build_info{instance="n1",process="node",name="b",site="main"}', values: '1x20'}
      - {series: 'hansard_node_hears{instance="n0",node="a",id="01",site="main"}', values: '1x20'}
      - {series: 'hansard_node_hears{instance="n0",node="b",id="02",site="main"}', values: '1x20'}
      - {series: 'hansard_node_hears{instance="n0",node="c",id="03",site="main"}', values: '1x20'}
      - {series: 'hansard_router_links{instance="r0"}', values: '3x20'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="HansardNodesNotWatched",alertstate="firing",severity="ticket",site="main"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'hansard_certificate_left_seconds{instance="n0",of="internal",certificate="own"}', values: '1000000-60x30'}
      - {series: 'hansard_certificate_left_seconds{instance="n0",of="internal",certificate="authority"}', values: '315360000-60x30'}
      - {series: 'hansard_certificate_left_seconds{instance="r0",of="clients",certificate="own"}', values: '100000-60x30'}
      - {series: 'hansard_build_info{instance="n0",version="0.1.0"}', values: '1x30'}
      - {series: 'hansard_build_info{instance="r0",version="0.2.0"}', values: '1x30'}
    promql_expr_test:
      - expr: count(ALERTS{alertname=~"HansardCert.*|HansardRel.*"}) by (alertname, alertstate, instance, certificate)
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HansardCertificateEnds",alertstate="firing",instance="n0",certificate="own"}', value: 1}
          - {labels: '{alertname="HansardCertificateEnds",alertstate="firing",instance="r0",certificate="own"}', value: 1}
          - {labels: '{alertname="HansardCertificateEndsSoon",alertstate="firing",instance="r0",certificate="own"}', value: 1}
          - {labels: '{alertname="HansardReleasesMixed",alertstate="pending"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'hansard_scan_signatures_age_seconds{instance="n0"}', values: '258000+60x120'}
    alert_rule_test:
      - {eval_time: 10m, alertname: HansardSignaturesOld, exp_alerts: []}
      - eval_time: 110m
        alertname: HansardSignaturesOld
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardSignaturesOld.md
              summary: The virus scanner's signatures are 3d 1h 30m 0s old.
              description: The scanner may miss new malware. Check its update service (freshclam for ClamAV).
  # Five nodes in four offices. None hosts all shards, but each knows all leaders. Then one node is partitioned.
  - interval: 1m
    input_series:
      - {series: 'hansard_node_shards{instance="n0"}', values: '13x30'}
      - {series: 'hansard_node_shards{instance="n4"}', values: '13x30'}
      - {series: 'hansard_node_known_leaders{instance="n0"}', values: '13x30'}
      - {series: 'hansard_node_known_leaders{instance="n4"}', values: '13x14 0x16'}
      - {series: 'hansard_node_leaders{instance="n0"}', values: '3x30'}
      - {series: 'hansard_node_leaders{instance="n4"}', values: '3x14 0x16'}
      - {series: 'hansard_node_shard_leads{shard="aa",instance="n0"}', values: '1x30'}
      - {series: 'hansard_node_shard_leads{shard="bb",instance="n4"}', values: '1x14 0x16'}
      - {series: 'hansard_node_shard_name{shard="bb",name="2",instance="n4"}', values: '1x30'}
      - {series: 'hansard_build_info{instance="n0",process="node",name="a",site="boston"}', values: '1x30'}
      - {series: 'hansard_build_info{instance="n4",process="node",name="e",site="denver"}', values: '1x30'}
      - {series: 'hansard_node_hears{instance="n0",node="a",id="01",site="boston"}', values: '1x30'}
      - {series: 'hansard_node_hears{instance="n0",node="e",id="05",site="denver"}', values: '1x14 0x16'}
      - {series: 'hansard_node_hears{instance="n4",node="a",id="01",site="boston"}', values: '1x30'}
      - {series: 'hansard_node_hears{instance="n4",node="e",id="05",site="denver"}', values: '1x30'}
      - {series: 'hansard_router_links{instance="r0"}', values: '5x30'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname!="HansardNoBackups"}[1h])', eval_time: 14m, exp_samples: []}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25m
        exp_samples:
          - {labels: 'ALERTS{alertname="HansardNodeDown",alertstate="firing",node="e",id="05",site="denver",severity="page"}', value: 1}
  # The local Prometheus of one of three offices with equal node names. Other offices lead shards 8 and 9. Denver's node
  # stops, and later all nodes except Boston's.
  - interval: 1m
    input_series:
      - {series: 'hansard_node_shards{instance="n0"}', values: '13x60'}
      - {series: 'hansard_node_known_leaders{instance="n0"}', values: '13x40 0x20'}
      - {series: 'hansard_node_leaders{instance="n0"}', values: '4x40 0x20'}
      - {series: 'hansard_node_shard_leads{shard="aa",instance="n0"}', values: '0x60'}
      - {series: 'hansard_node_shard_leads{shard="bb",instance="n0"}', values: '0x60'}
      - {series: 'hansard_node_shard_name{shard="aa",name="8",instance="n0"}', values: '1x60'}
      - {series: 'hansard_node_shard_name{shard="bb",name="9",instance="n0"}', values: '1x60'}
      - {series: 'hansard_build_info{instance="n0",process="node",name="hansard-node-0",site="boston"}', values: '1x60'}
      - {series: 'hansard_node_hears{instance="n0",node="hansard-node-0",id="01",site="boston"}', values: '1x60'}
      - {series: 'hansard_node_hears{instance="n0",node="hansard-node-0",id="02",site="denver"}', values: '1x20 0x40'}
      - {series: 'hansard_node_hears{instance="n0",node="hansard-node-0",id="03",site="bangalore"}', values: '1x40 0x20'}
      - {series: 'hansard_router_links{instance="r0"}', values: '3x20 2x20 1x20'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname!="HansardNoBackups"}[1h])', eval_time: 20m, exp_samples: []}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 35m
        exp_samples:
          - {labels: 'ALERTS{alertname="HansardNodeDown",alertstate="firing",node="hansard-node-0",id="02",site="denver",severity="page"}', value: 1}
      - expr: count by (alertname, name, site) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples:
          - {labels: '{alertname="HansardNodeDown",site="denver"}', value: 1}
          - {labels: '{alertname="HansardNodeDown",site="bangalore"}', value: 1}
          - {labels: '{alertname="HansardShardsNotLed"}', value: 1}
          - {labels: '{alertname="HansardShardWithoutLeader",name="8"}', value: 1}
          - {labels: '{alertname="HansardShardWithoutLeader",name="9"}', value: 1}
  # One Prometheus covers two offices whose nodes share a name and address. The second node, registered with an id
  # suffix, fills its disk and is partitioned.
  - interval: 1m
    input_series:
      - {series: 'hansard_build_info{cluster="b",instance="10.0.0.7:7401",process="node",name="hansard-node-0",site="boston"}', values: '1x40'}
      - {series: 'hansard_build_info{cluster="d",instance="10.0.0.7:7401",process="node",name="hansard-node-0",site="denver"}', values: '1x40'}
      - {series: 'hansard_node_leaders{cluster="b",instance="10.0.0.7:7401"}', values: '7x40'}
      - {series: 'hansard_node_leaders{cluster="d",instance="10.0.0.7:7401"}', values: '6x20 0x20'}
      - {series: 'hansard_node_accepting{cluster="b",instance="10.0.0.7:7401"}', values: '1x40'}
      - {series: 'hansard_node_accepting{cluster="d",instance="10.0.0.7:7401"}', values: '1x10 0x30'}
      - {series: 'hansard_node_fsync_seconds_bucket{cluster="b",instance="10.0.0.7:7401",le="0.064"}', values: '0+100x40'}
      - {series: 'hansard_node_fsync_seconds_bucket{cluster="b",instance="10.0.0.7:7401",le="+Inf"}', values: '0+100x40'}
      - {series: 'hansard_node_fsync_seconds_bucket{cluster="d",instance="10.0.0.7:7401",le="0.064"}', values: '0+100x40'}
      - {series: 'hansard_node_fsync_seconds_bucket{cluster="d",instance="10.0.0.7:7401",le="+Inf"}', values: '0+100x40'}
      - {series: 'hansard_node_hears{cluster="b",instance="10.0.0.7:7401",node="hansard-node-0",id="1",site="boston"}', values: '1x40'}
      - {series: 'hansard_node_hears{cluster="b",instance="10.0.0.7:7401",node="hansard-node-0-0000002a",id="2",site="denver"}', values: '1x20 0x20'}
      - {series: 'hansard_node_hears{cluster="d",instance="10.0.0.7:7401",node="hansard-node-0",id="1",site="boston"}', values: '1x40'}
      - {series: 'hansard_node_hears{cluster="d",instance="10.0.0.7:7401",node="hansard-node-0-0000002a",id="2",site="denver"}', values: '1x40'}
      - {series: 'hansard_router_links{cluster="b",instance="10.0.0.8:7502"}', values: '2x40'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname!="HansardNoBackups"}[1h])', eval_time: 9m, exp_samples: []}
      - expr: count by (alertname, node, name, site) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="HansardNodeNotAccepting",name="hansard-node-0",site="denver"}', value: 1}
          - {labels: '{alertname="HansardNodeDown",node="hansard-node-0-0000002a",site="denver"}', value: 1}
  # The nodes share a name and site, as was possible up to 0.1.0. One of them stops.
  - interval: 1m
    input_series:
      - {series: 'hansard_build_info{instance="n0",process="node",name="node",site="default"}', values: '1x20'}
      - {series: 'hansard_build_info{instance="n1",process="node",name="node",site="default"}', values: '1x20'}
      - {series: 'hansard_node_hears{instance="n0",node="node",id="1",site="default"}', values: '1x20'}
      - {series: 'hansard_node_hears{instance="n0",node="node",id="2",site="default"}', values: '1x20'}
      - {series: 'hansard_node_hears{instance="n0",node="node",id="3",site="default"}', values: '1x5 0x15'}
      - {series: 'hansard_node_hears{instance="n1",node="node",id="1",site="default"}', values: '1x20'}
      - {series: 'hansard_node_hears{instance="n1",node="node",id="2",site="default"}', values: '1x20'}
      - {series: 'hansard_node_hears{instance="n1",node="node",id="3",site="default"}', values: '1x5 0x15'}
    promql_expr_test:
      - expr: count by (id) (ALERTS{alertname="HansardNodeDown",alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{id="3"}', value: 1}]
  # Two healthy offices, with every metric that the rules use.
  - interval: 1m
    input_series:
      - {series: 'up{cluster="b",instance="n"}', values: '1x90'}
      - {series: 'up{cluster="b",instance="r"}', values: '1x90'}
      - {series: 'hansard_ready{cluster="b",instance="n"}', values: '1x90'}
      - {series: 'hansard_ready{cluster="b",instance="r"}', values: '1x90'}
      - {series: 'hansard_build_info{cluster="b",instance="n",version="0.2.0",process="node",name="node",site="boston"}', values: '1x90'}
      - {series: 'hansard_build_info{cluster="d",instance="n",version="0.2.0",process="node",name="node",site="denver"}', values: '1x90'}
      - {series: 'hansard_build_info{cluster="b",instance="r",version="0.2.0",process="router",name="router",site="boston"}', values: '1x90'}
      - {series: 'hansard_build_info{cluster="d",instance="r",version="0.2.0",process="router",name="router",site="denver"}', values: '1x90'}
      - {series: 'process_start_time_seconds{cluster="b",instance="r"}', values: '-9000x90'}
      - {series: 'process_open_fds{cluster="b",instance="r"}', values: '9000x90'}
      - {series: 'process_max_fds{cluster="b",instance="r"}', values: '1048576x90'}
      - {series: 'hansard_certificate_left_seconds{cluster="b",instance="n",of="internal",certificate="own"}', values: '2592000-60x90'}
      - {series: 'hansard_node_hears{cluster="b",instance="n",node="node",id="1",site="boston"}', values: '1x90'}
      - {series: 'hansard_node_hears{cluster="b",instance="n",node="node-0000002a",id="2",site="denver"}', values: '1x90'}
      - {series: 'hansard_node_hears{cluster="d",instance="n",node="node",id="1",site="boston"}', values: '1x90'}
      - {series: 'hansard_node_hears{cluster="d",instance="n",node="node-0000002a",id="2",site="denver"}', values: '1x90'}
      - {series: 'hansard_node_shards{cluster="b",instance="n"}', values: '13x90'}
      - {series: 'hansard_node_known_leaders{cluster="b",instance="n"}', values: '13x90'}
      - {series: 'hansard_node_leaders{cluster="b",instance="n"}', values: '7x90'}
      - {series: 'hansard_node_leaders{cluster="d",instance="n"}', values: '6x90'}
      - {series: 'hansard_node_links{cluster="b",instance="n"}', values: '2x90'}
      - {series: 'hansard_node_accepting{cluster="b",instance="n"}', values: '1x90'}
      - {series: 'hansard_node_policy_group_left_timestamp_seconds{cluster="b",instance="n"}', values: '0x90'}
      - {series: 'hansard_node_accounts_stopped{cluster="b",instance="n"}', values: '0x90'}
      - {series: 'hansard_node_clock_seconds{cluster="b",instance="n"}', values: '0.4+60x90'}
      - {series: 'hansard_node_clocks_disbelieved_seconds{cluster="b",instance="n"}', values: '0x90'}
      - {series: 'hansard_node_disk_free_bytes{cluster="b",instance="n"}', values: '100000000000-10000x90'}
      - {series: 'hansard_node_snapshot_taken_bytes_total{cluster="b",instance="n"}', values: '0x90'}
      - {series: 'hansard_node_fsync_seconds_bucket{cluster="b",instance="n",le="0.064"}', values: '0+100x90'}
      - {series: 'hansard_node_fsync_seconds_bucket{cluster="b",instance="n",le="+Inf"}', values: '0+100x90'}
      - {series: 'hansard_node_log_queue_depth{cluster="b",instance="n"}', values: '3x90'}
      - {series: 'hansard_node_shard_name{cluster="b",instance="n",shard="aa",name="1"}', values: '1x90'}
      - {series: 'hansard_node_shard_leads{cluster="b",instance="n",shard="aa"}', values: '1x90'}
      - {series: 'hansard_node_shard_term{cluster="b",instance="n",shard="aa"}', values: '4x90'}
      - {series: 'hansard_node_shard_applied_index{cluster="b",instance="n",shard="aa"}', values: '0+900x90'}
      - {series: 'hansard_node_shard_apply_lag_entries{cluster="b",instance="n",shard="aa"}', values: '2x90'}
      - {series: 'hansard_node_shard_replication_lag_entries{cluster="b",instance="n",shard="aa"}', values: '9x90'}
      - {series: 'hansard_node_checkpoint_behind_seconds{cluster="b",instance="n",shard="aa"}', values: '0x90'}
      - {series: 'hansard_node_search_behind_seconds{cluster="b",instance="n",worker="search"}', values: '2x90'}
      - {series: 'hansard_node_worker_still_seconds{cluster="b",instance="n",worker="backup",shard="aa"}', values: '40x90'}
      - {series: 'hansard_node_worker_still_seconds{cluster="b",instance="n",worker="scan",shard="aa"}', values: '0x90'}
      - {series: 'hansard_scan_away_seconds{instance="s"}', values: '0x90'}
      - {series: 'hansard_scan_oldest_waiting_seconds{instance="s"}', values: '4x90'}
      - {series: 'hansard_scan_signatures_age_seconds{instance="s"}', values: '40000x90'}
      - {series: 'hansard_digests_sent_total{instance="s"}', values: '0+2x90'}
      - {series: 'hansard_digests_failed_total{instance="s"}', values: '0+1x90'}
      - {series: 'hansard_router_links{cluster="b",instance="r"}', values: '2x90'}
      - {series: 'hansard_router_directory_age_seconds{cluster="b",instance="r"}', values: '0.2x90'}
      - {series: 'hansard_router_feed_holes_total{cluster="b",instance="r"}', values: '0x90'}
      - {series: 'hansard_router_upstream_failures_total{cluster="b",instance="r",reason="OUTCOME_UNKNOWN"}', values: '0+6x90'}
      - {series: 'hansard_router_tokens_admitted_total{cluster="b",instance="r"}', values: '0+900x90'}
      - {series: 'hansard_router_tokens_rejected_total{cluster="b",instance="r",reason="wrong_audience"}', values: '0+60x90'}
      - {series: 'hansard_router_sign_ins_refused_total{cluster="b",instance="r",reason="provider_failed"}', values: '0x30 1x30 2x30'}
      - {series: 'hansard_router_issuer_wrong{cluster="b",instance="r"}', values: '0x90'}
      - {series: 'hansard_router_jwks_failures_total{cluster="b",instance="r"}', values: '0x40 2x50'}
      - {series: 'hansard_router_keys_age_seconds{cluster="b",instance="r"}', values: '300x90'}
      - {series: 'hansard_router_file_store_troubles_total{cluster="b",instance="r"}', values: '0x20 1x30 2x40'}
      - {series: 'hansard_router_ldap_looks_total{cluster="b",instance="r"}', values: '0+1x90'}
      - {series: 'hansard_router_ldap_failures_total{cluster="b",instance="r"}', values: '0+1x90'}
      - {series: 'hansard_router_ldap_leavers_held{cluster="b",instance="r"}', values: '0x90'}
      - {series: 'hansard_router_flood_messages_total{cluster="b",instance="r"}', values: '0+60x90'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[2h])', eval_time: 90m, exp_samples: []}
  # One office has only routers, and another has only nodes.
  - interval: 1m
    input_series:
      - {series: 'hansard_router_links{instance="r0"}', values: '3x20'}
      - {series: 'hansard_ready{instance="r0"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="HansardNodesNotWatched"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'hansard_node_leaders{instance="n0"}', values: '13x20'}
      - {series: 'hansard_node_links{instance="n0"}', values: '2x20'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 15m, exp_samples: []}
  # A router rollout during an identity provider outage. The old router serves at first, and finally none is ready.
  - interval: 1m
    input_series:
      - {series: 'hansard_router_links{instance="r0"}', values: '3x40'}
      - {series: 'hansard_router_links{instance="r1"}', values: '3x40'}
      - {series: 'hansard_ready{instance="r0"}', values: '1x20 0x20'}
      - {series: 'hansard_ready{instance="r1"}', values: '0x40'}
      - {series: 'hansard_ready{instance="n0"}', values: '1x40'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardRoutersNotReady"}', eval_time: 19m, exp_samples: []}
      - expr: ALERTS{alertname="HansardRoutersNotReady",alertstate="firing"}
        eval_time: 30m
        exp_samples: [{labels: 'ALERTS{alertname="HansardRoutersNotReady",alertstate="firing",severity="page"}', value: 1}]
  # A router has no descriptor left.
  - interval: 1m
    input_series:
      - {series: 'process_open_fds{instance="r0"}', values: '100x5 128x15'}
      - {series: 'process_max_fds{instance="r0"}', values: '128x20'}
      - {series: 'hansard_build_info{instance="r0",name="router1",site="boston"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: HansardDescriptorsShort, exp_alerts: []}
      - eval_time: 15m
        alertname: HansardDescriptorsShort
        exp_alerts:
          - exp_labels: {severity: ticket, instance: r0, name: router1, site: boston}
            exp_annotations:
              runbook_url: https://docs.example.com/hansard/runbook/HansardDescriptorsShort.md
              summary: router1 in boston is using 100% of its file descriptor limit.
              description: At the limit, new connections and health checks fail. Raise the hard limit, or add routers.
  - interval: 1m
    input_series:
      - {series: 'node_systemd_unit_state{name="hansard-backup-drill@bucket.service",state="failed",instance="m0"}', values: '0x5 1x15'}
      - {series: 'node_systemd_unit_state{name="hansard-node.service",state="failed",instance="m0"}', values: '0x20'}
      - {series: 'node_systemd_unit_state{name="cron.service",state="failed",instance="m0"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertname="HansardUnitFailed",alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="HansardUnitFailed",name="hansard-backup-drill@bucket.service"}', value: 1}]
  # Programs first present expired or unknown tokens. Then `issuer` gets an extra slash, and all tokens are rejected.
  - interval: 1m
    input_series:
      - {series: 'hansard_router_tokens_admitted_total{instance="r0"}', values: '0+6x10 60x20'}
      - {series: 'hansard_router_tokens_rejected_total{instance="r0",reason="expired"}', values: '0+160x30'}
      - {series: 'hansard_router_tokens_rejected_total{instance="r0",reason="unknown"}', values: '0+160x30'}
      - {series: 'hansard_router_tokens_rejected_total{instance="r0",reason="wrong_issuer"}', values: '0x10 0+800x20'}
      - {series: 'hansard_router_issuer_wrong{instance="r0"}', values: '0x10 1x20'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname!~"HansardNo.*"}', eval_time: 10m, exp_samples: []}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing",alertname!~"HansardNo.*"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="HansardSignInsRefused",severity="page"}', value: 1}
          - {labels: '{alertname="HansardIssuerWrong",severity="page"}', value: 1}
  # One of two routers is misconfigured, and rejects a third of all clients.
  - interval: 1m
    input_series:
      - {series: 'hansard_router_tokens_admitted_total{instance="r0"}', values: '0+120x12'}
      - {series: 'hansard_router_tokens_rejected_total{instance="r0",reason="forged"}', values: '0+30x12'}
      - {series: 'hansard_router_tokens_admitted_total{instance="r1"}', values: '0x12'}
      - {series: 'hansard_router_tokens_rejected_total{instance="r1",reason="wrong_issuer"}', values: '0x6 0+60x6'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HansardSignInsRefused"}', eval_time: 6m, exp_samples: []}
      - expr: ALERTS{alertname="HansardSignInsRefused"}
        eval_time: 12m
        exp_samples: [{labels: 'ALERTS{alertname="HansardSignInsRefused",alertstate="firing",severity="page"}', value: 1}]
  # The OIDC client secret has expired, so new sign-ins fail. Mistyped passwords must not page.
  - interval: 1m
    input_series:
      - {series: 'hansard_router_tokens_admitted_total{instance="r0"}', values: '0+60x60'}
      - {series: 'hansard_router_sign_ins_refused_total{instance="r0",reason="wrong_password"}', values: '0+20x60'}
      - {series: 'hansard_router_sign_ins_refused_total{instance="r0",reason="provider_failed"}', values: '0x30 0+1x30'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname!~"HansardNo.*"}', eval_time: 30m, exp_samples: []}
      - expr: ALERTS{alertstate="firing",alertname!~"HansardNo.*"}
        eval_time: 50m
        exp_samples: [{labels: 'ALERTS{alertname="HansardSignInsRefused",alertstate="firing",severity="page"}', value: 1}]
  # A router briefly has no keys. Later, the cluster starts during a provider outage, and a few programs keep retrying.
  - interval: 1m
    input_series:
      - {series: 'hansard_router_tokens_rejected_total{instance="r0",reason="no_keys"}', values: '0x5 4x25 4+1x30'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="HansardNoKeys",alertstate="firing"}[25m])', eval_time: 30m, exp_samples: []}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing",alertname!~"HansardNo(Nodes|Routers)"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HansardNoKeys",severity="page"}', value: 1}]
  # One file store hangs, and another fails occasionally.
  - interval: 1m
    input_series:
      - {series: 'hansard_router_file_store_troubles_total{instance="r0"}', values: '0x8 1x22 1+2x20'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname!~"HansardNo.*"}', eval_time: 30m, exp_samples: []}
      - expr: ALERTS{alertstate="firing",alertname!~"HansardNo.*"}
        eval_time: 45m
        exp_samples: [{labels: 'ALERTS{alertname="HansardFileStoreAway",alertstate="firing",severity="page"}', value: 1}]
  # Bangalore is isolated with a 20-minute lease. Denver reaches meta but has lost an off-site replica. Boston is
  # healthy.
  - interval: 1m
    input_series:
      - {series: 'hansard_build_info{instance="n1",process="node",name="n1",site="denver"}', values: '1x30'}
      - {series: 'hansard_node_office_alone{instance="n0",site="bangalore"}', values: '0x4 1x25'}
      - {series: 'hansard_node_office_alone{instance="n1",site="denver"}', values: '0x30'}
      - {series: 'hansard_node_office_alone{instance="n2",site="boston"}', values: '0x30'}
      - {series: 'hansard_node_office_lease_seconds{instance="n0",site="bangalore"}', values: '1200x30'}
      - {series: 'hansard_node_office_lease_left_seconds{instance="n0",site="bangalore"}', values: '_x5 1200-60x20 0x4'}
      - {series: 'hansard_node_shard_alone{instance="n1",shard="aa"}', values: '0x4 1x25'}
    promql_expr_test:
      - expr: count by (alertname, site) (ALERTS{alertname=~"HansardOfficeAlone|HansardLeaseEnds",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="HansardOfficeAlone",site="bangalore"}', value: 1}
          - {labels: '{alertname="HansardOfficeAlone",site="denver"}', value: 1}
      - expr: count by (site) (ALERTS{alertname="HansardLeaseEnds",alertstate="firing"})
        eval_time: 28m
        exp_samples:
          - {labels: '{site="bangalore"}', value: 1}

  - name: a worker part that no process runs is reported, but not one that another process runs
    interval: 1m
    input_series:
      - {series: 'hansard_node_search_uncovered_shards{instance="n0"}', values: '0x5 4x25'}
      - {series: 'hansard_scan_shard_covered{shard="aa",instance="s0"}', values: '1x30'}
      - {series: 'hansard_scan_shard_covered{shard="aa",instance="s1"}', values: '0x30'}
      - {series: 'hansard_scan_shard_covered{shard="bb",instance="s0"}', values: '0x30'}
      - {series: 'hansard_scan_shard_covered{shard="bb",instance="s1"}', values: '1x5 stale'}
      - {series: 'hansard_push_part_running{part="0/2",instance="p0"}', values: '1x30'}
      - {series: 'hansard_push_part_running{part="1/2",instance="p0"}', values: '0x30'}
      - {series: 'hansard_push_part_running{part="0/2",instance="p1"}', values: '0x5 stale'}
      - {series: 'hansard_push_part_running{part="1/2",instance="p1"}', values: '1x5 stale'}
      - {series: 'hansard_digest_part_running{part="0/2",instance="d0"}', values: '1x30'}
      - {series: 'hansard_digest_part_running{part="1/2",instance="d0"}', values: '0x30'}
      - {series: 'hansard_digest_part_running{part="1/2",instance="d1"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: ALERTS{alertname="HansardWorkerPartMissing"}
        eval_time: 4m
        exp_samples: []
      - expr: count by (kind, part) (ALERTS{alertname="HansardWorkerPartMissing",alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{kind="search"}', value: 1}
          - {labels: '{kind="scan"}', value: 1}
          - {labels: '{kind="push",part="1/2"}', value: 1}
          - {labels: '{kind="digest",part="1/2"}', value: 1}

  - name: webhooks wait for a worker in one shard, and a failing receiver raises no alert
    interval: 1m
    input_series:
      - {series: 'hansard_node_hook_waiting_seconds{shard="aa",instance="n0"}', values: '0+60x10 0x10'}
      - {series: 'hansard_node_hook_waiting_seconds{shard="bb",instance="n1"}', values: '0x21'}
      - {series: 'hansard_node_hooks{shard="bb",state="failing",instance="n1"}', values: '1x21'}
    promql_expr_test:
      - expr: ALERTS{alertname="HansardWebhooksWaiting"}
        eval_time: 4m
        exp_samples: []
      - expr: count(ALERTS{alertname="HansardWebhooksWaiting",alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{}', value: 1}
      - expr: ALERTS{alertname="HansardWebhooksWaiting"}
        eval_time: 15m
        exp_samples: []

  - name: most pushes to one service fail, while rare failures and expired subscriptions raise no alert
    interval: 1m
    input_series:
      - {series: 'hansard_push_attempts_total{service="a",outcome="accepted"}', values: '0x30 10+10x30'}
      - {series: 'hansard_push_attempts_total{service="a",outcome="refused"}', values: '0+2x30 60x30'}
      - {series: 'hansard_push_attempts_total{service="b",outcome="accepted"}', values: '0+9x61'}
      - {series: 'hansard_push_attempts_total{service="b",outcome="throttled"}', values: '0+1x61'}
      - {series: 'hansard_push_attempts_total{service="c",outcome="accepted"}', values: '0x61'}
      - {series: 'hansard_push_attempts_total{service="c",outcome="expired"}', values: '0+9x61'}
      - {series: 'hansard_push_attempts_total{service="c",outcome="unreachable"}', values: '0 2x60'}
    promql_expr_test:
      - expr: ALERTS{alertname="HansardPushesFailing",alertstate="firing"}
        eval_time: 15m
        exp_samples: []
      - expr: count by (service) (ALERTS{alertname="HansardPushesFailing",alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{service="a"}', value: 1}
      - expr: ALERTS{alertname="HansardPushesFailing"}
        eval_time: 45m
        exp_samples: []
