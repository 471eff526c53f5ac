# Prometheus alert rules. Severity `page` means act now, and `ticket` means act within the day.
#
# Each alert links to its runbook in docs/runbook. Set the base URL with `components/runbook`, with the Helm value
# `runbookUrl`, or directly in a copy of this file:
#   sed -i 's,https://docs.example.com/hansard/runbook,ADDRESS,' alerts.yaml
#
# The rules work with one central Prometheus or one per office, because each node reports on the whole cluster. The
# label `cluster` distinguishes equal addresses in different offices, and `site` and `id` distinguish equal node names.
groups:
  - name: hansard-shards
    rules:
      - alert: HansardShardWithoutLeader
        # This Prometheus may not scrape the leader, so the alert is suppressed if any node knows all leaders.
        expr: >-
          ((sum by (shard) (hansard_node_shard_leads) == 0) unless on () max(hansard_node_known_leaders) >= max(hansard_node_shards))
          * on (shard) group_left (name) max by (shard, name) (hansard_node_shard_name{name!="-"})
        for: 30s
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardShardWithoutLeader.md
          summary: Shard {{ $labels.name }} has no leader and cannot accept messages.
          description: >-
            The shard needs two of its three voters. Find the unreachable nodes with `hansard cluster status`, and bring
            them back with their existing disks.
      - alert: HansardShardsNotLed
        expr: max(hansard_node_shards) - max(hansard_node_known_leaders) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardShardsNotLed.md
          summary: "{{ $value }} of the cluster's shards have no reachable leader."
          description: Their rooms are unavailable. Bring nodes back until each shard has two of its three voters.
      - alert: HansardShardLeaderChanges
        expr: (max by (shard) (changes(hansard_node_shard_term[10m])) > 4) * on (shard) group_left (name) max by (shard, name) (hansard_node_shard_name{name!="-"})
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardShardLeaderChanges.md
          summary: Shard {{ $labels.name }} keeps electing new leaders.
          description: >-
            Each election pauses the shard for up to 3 s. Check for slow disks, CPU starvation and packet loss.
      - alert: HansardReplicaBehind
        expr: (max by (shard) (hansard_node_shard_replication_lag_entries) > 10000) * on (shard) group_left (name) max by (shard, name) (hansard_node_shard_name{name!="-"})
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardReplicaBehind.md
          summary: A replica of shard {{ $labels.name }} is {{ $value }} entries behind.
          description: >-
            The shard works, but may not tolerate another failure. Check for a stopped node, a slow disk or a slow
            network.
      - alert: HansardReplicaStuck
        # A new replica applies nothing until it has received its snapshot.
        expr: >-
          (hansard_node_shard_apply_lag_entries > 64 and changes(hansard_node_shard_applied_index[10m]) == 0
          unless on (cluster, instance) increase(hansard_node_snapshot_taken_bytes_total[10m]) > 0)
          * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 2m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardReplicaStuck.md
          summary: Node {{ $labels.name }} in {{ $labels.site }} is stalled with {{ $value }} unapplied entries of shard {{ $labels.shard }}.
          description: The shard may not tolerate another failure. Check the node's log and its `/readyz` response.
      - alert: HansardApplyBehind
        expr: >-
          (hansard_node_shard_apply_lag_entries > 10000
          unless on (cluster, instance) increase(hansard_node_snapshot_taken_bytes_total[10m]) > 0)
          * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardApplyBehind.md
          summary: Node {{ $labels.name }} in {{ $labels.site }} has {{ $value }} unapplied entries of shard {{ $labels.shard }}.
          description: >-
            Acknowledgements and leader changes may be slow. Check the node's CPU and disk, unless it is catching up
            after a restart.
      - alert: HansardRedundancyLow
        expr: max(hansard_node_degraded_shards) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardRedundancyLow.md
          summary: The layout of {{ $value }} shards survives less than intended.
          description: >-
            The loss of one node or site would stop these shards, or destroy their data. `hansard cluster status` says
            which.
      - alert: HansardShardsForming
        expr: max(hansard_node_forming_shards) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardShardsForming.md
          summary: Added shards have not opened for 15 minutes.
          description: >-
            If they are confined, their sites may be unable to create rooms. `hansard cluster status` says what they
            wait for.
      - alert: HansardTooFewShards
        expr: max(hansard_node_surplus_nodes) > 0 or max(hansard_node_full_shards) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardTooFewShards.md
          summary: The cluster needs more shards.
          description: >-
            An active node has no shard to lead, or a full shard still receives new rooms. `hansard cluster status` says
            which, and what to run.
  - name: hansard-nodes
    rules:
      - alert: HansardNodeDown
        # Ignores a node's report about itself, because a partitioned node can still reach itself. A node with a
        # duplicate name is registered with part of its id as a suffix.
        expr: >-
          group by (node, id, site) (hansard_node_hears == 0)
          unless on (node, id, site) (label_replace(hansard_node_hears == 1, "name", "$1", "node", "(.+?)(-[0-9a-f]{8})?")
          unless on (cluster, instance, name, site) hansard_build_info{process="node"})
        for: 5m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardNodeDown.md
          summary: Node {{ $labels.node }}{{ with $labels.site }} in {{ . }}{{ end }} is unreachable.
          description: No data is lost, but a second node failure could stop shards. Restart or replace the node.
      - alert: HansardOfficeAlone
        # Only the office's own nodes can report this. To other offices, they appear to be down.
        expr: >-
          group by (site) (hansard_node_office_alone == 1
          or (hansard_node_shard_alone == 1) * on (cluster, instance) group_left (site) hansard_build_info)
        for: 2m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardOfficeAlone.md
          summary: Office {{ $labels.site }} is running but isolated.
          description: >-
            Its new messages have no off-site replica. Restore the WAN link before the office's lease expires.
      - alert: HansardLeaseEnds
        expr: max by (site) (hansard_node_office_lease_left_seconds) < max by (site) (hansard_node_office_lease_seconds) / 4
        for: 30s
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardLeaseEnds.md
          summary: The lease of isolated office {{ $labels.site }} expires in {{ $value | humanizeDuration }}.
          description: The office will then refuse messages until it reconnects. Restore the WAN link.
      - alert: HansardNoNodes
        # An office may have only routers, which connect to nodes in other offices.
        expr: absent(hansard_node_leaders) unless on () max(hansard_router_links) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardNoNodes.md
          summary: Prometheus has no metrics from any node.
          description: All nodes are down, or Prometheus cannot reach them. Other node alerts cannot fire.
      - alert: HansardNodesNotWatched
        # Checks each site that has a scraped node. Also fires if routers reach nodes but none is scraped.
        expr: >-
          count by (site) (max by (node, id, site) (hansard_node_hears) == 1)
          - on (site) count by (site) (hansard_node_leaders * on (cluster, instance) group_left (site) hansard_build_info) > 0
          or max(hansard_router_links) > 0 unless on () hansard_node_leaders
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardNodesNotWatched.md
          summary: Prometheus does not scrape {{ $value }} of the running nodes{{ with $labels.site }} in {{ . }}{{ end }}.
          description: Most alerts cannot fire for these nodes. Check the scrape targets and the NetworkPolicy.
      - alert: HansardNotReady
        # Also covers stopped routers, which no other process reports. HansardNodeDown covers stopped nodes.
        expr: >-
          (hansard_ready == 0) * on (cluster, instance) group_left (name, site) hansard_build_info
          or up == 0 and on (cluster, instance) max_over_time(hansard_router_links[7d:1h])
        for: 15m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardNotReady.md
          summary: "{{ or $labels.name $labels.pod $labels.instance }}{{ with $labels.site }} in {{ . }}{{ end }} has not been ready for 15 minutes."
          description: >-
            Rolling updates wait for this process. Check that it is running, and read its `/readyz` response and its
            log.
      - alert: HansardNodeNotAccepting
        expr: (hansard_node_accepting == 0) * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 1m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardNodeNotAccepting.md
          summary: Node {{ $labels.name }} in {{ $labels.site }} refuses messages because its disk is almost full.
          description: >-
            Enlarge the volume. Reads still work. Writes fail with STORAGE_FULL if all voters of a shard are full.
      - alert: HansardDiskFillsUp
        # The value is the time at which the disk will be full: within a day by the 3-hour trend, or within a week by
        # the 1-day trend. Windows with incoming snapshots are ignored, because that growth is temporary.
        expr: >-
          (time() - hansard_node_disk_free_bytes / (deriv(hansard_node_disk_free_bytes[3h]) < 0) < time() + 86400
          unless on (cluster, instance) increase(hansard_node_snapshot_taken_bytes_total[3h]) > 0
          or time() - hansard_node_disk_free_bytes / (deriv(hansard_node_disk_free_bytes[1d]) < 0) < time() + 7 * 86400
          unless on (cluster, instance) increase(hansard_node_snapshot_taken_bytes_total[1d]) > 0)
          * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardDiskFillsUp.md
          summary: The disk of {{ $labels.name }} in {{ $labels.site }} will be full on {{ $value | humanizeTimestamp }}.
          description: Enlarge the volume. The node stops accepting messages below 512 MiB of free space.
      - alert: HansardDiskStalled
        expr: (hansard_node_disk_slow == 1) * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 1m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardDiskStalled.md
          summary: The disk of {{ $labels.name }} in {{ $labels.site }} hangs or is very slow.
          description: Its shards cannot tolerate another failure. Stop no other node, and repair or replace the disk.
      - alert: HansardDiskDamaged
        expr: (hansard_node_disk_damaged == 1) * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 10m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardDiskDamaged.md
          summary: The disk of {{ $labels.name }} in {{ $labels.site }} has damaged data.
          description: The node cannot repair it now, so some data has one good copy fewer. The node's log says why.
      - alert: HansardDiskRepaired
        expr: >-
          (hansard_node_disk_repaired_timestamp_seconds > 0 > time() - 86400 or increase(hansard_node_log_damaged_reads_total[1d]) > 0)
          * on (cluster, instance) group_left (name, site) hansard_build_info
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardDiskRepaired.md
          summary: The disk of {{ $labels.name }} in {{ $labels.site }} had damaged data in {{ or $labels.path "its log" }}.
          description: The node has repaired it, but the disk may be failing. Check the disk.
      - alert: HansardErasureOverdue
        expr: >-
          (hansard_node_erasure_age_seconds > hansard_node_erasure_deadline_seconds)
          * on (cluster, instance) group_left (name, site) hansard_build_info
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardErasureOverdue.md
          summary: Erased content is still on the disk of {{ $labels.name }} after its deadline.
          description: Check the free disk space, and whether a backup or a snapshot is running.
      - alert: HansardFsyncSlow
        expr: >-
          (histogram_quantile(0.99, sum by (cluster, instance, le) (rate(hansard_node_fsync_seconds_bucket[5m]))) > 0.1)
          * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardFsyncSlow.md
          summary: The p99 fsync latency of {{ $labels.name }} in {{ $labels.site }} is {{ $value | humanizeDuration }}.
          description: >-
            Every message waits for an fsync on two nodes. Check the disk's health, and look for competing writers.
      - alert: HansardClockOff
        expr: (abs(hansard_node_clock_seconds - timestamp(hansard_node_clock_seconds)) > 2) * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardClockOff.md
          summary: The clock of {{ $labels.name }} in {{ $labels.site }} is off by {{ $value | humanizeDuration }}.
          description: >-
            Timestamps may be wrong, but message order is preserved. Beyond 10 s from most other nodes, the node stops
            leading shards. Check its time synchronisation.
      - alert: HansardClocksNotBelieved
        expr: max(hansard_node_clocks_disbelieved_seconds) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardClocksNotBelieved.md
          summary: Most node clocks are {{ $value | humanizeDuration }} ahead of the trusted cluster time.
          description: >-
            Hansard accepts the new time after a day. If the clocks are wrong, correct them before then, or retention
            may erase messages too early.
      - alert: HansardLogQueueLong
        # The second condition detects a hung disk. Its queue stays short, because each shard has few entries in flight,
        # and an unfinished fsync appears in no histogram.
        expr: >-
          (hansard_node_log_queue_depth > 100 or hansard_node_log_queue_depth > 0 and increase(hansard_node_fsyncs_total[5m]) == 0)
          * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardLogQueueLong.md
          summary: The Raft log writer of {{ $labels.name }} in {{ $labels.site }} cannot keep up.
          description: Messages are acknowledged late. The disk is slow or hung, or the node is overloaded.
      - alert: HansardRestarts
        # Uses max_over_time because a process in a crash loop has no metrics most of the time.
        expr: changes(process_start_time_seconds[30m]) > 2 and on (cluster, instance) max_over_time(hansard_build_info[30m])
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardRestarts.md
          summary: "{{ or $labels.pod $labels.instance }} keeps restarting."
          description: Check the log for storage errors, and check whether the process ran out of memory.
  - name: hansard-processes
    rules:
      - alert: HansardCertificateEnds
        expr: (hansard_certificate_left_seconds < 14 * 86400) * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardCertificateEnds.md
          summary: A certificate of {{ $labels.name }} in {{ $labels.site }} expires in {{ $value | humanizeDuration }}.
          description: Renew the certificate. Processes reload it within seconds, without a restart.
      - alert: HansardCertificateEndsSoon
        expr: (hansard_certificate_left_seconds < 2 * 86400) * on (cluster, instance) group_left (name, site) hansard_build_info
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardCertificateEndsSoon.md
          summary: A certificate of {{ $labels.name }} in {{ $labels.site }} expires in {{ $value | humanizeDuration }}.
          description: >-
            Renew the certificate now. Connections fail after expiry, and the whole cluster can stop if its certificates
            were issued together.
      - alert: HansardDescriptorsShort
        expr: (process_open_fds / process_max_fds > 0.8) * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardDescriptorsShort.md
          summary: "{{ $labels.name }} in {{ $labels.site }} is using {{ $value | humanizePercentage }} of its file descriptor limit."
          description: At the limit, new connections and health checks fail. Raise the hard limit, or add routers.
      - alert: HansardReleasesMixed
        # Release 0.1 does not report its version, and counts as one additional release.
        expr: count(count by (version) (hansard_build_info or on (cluster, instance) (hansard_node_leaders or hansard_router_links))) > 1
        for: 2d
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardReleasesMixed.md
          summary: "{{ $value }} releases have been running side by side for two days."
          description: Finish the upgrade. The feature level cannot rise until all nodes run the new release.
      - alert: HansardWorkerStandsStill
        expr: max by (worker) (hansard_node_worker_still_seconds) > 3600
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardWorkerStandsStill.md
          summary: Worker {{ $labels.worker }} has been stalled for {{ $value | humanizeDuration }}.
          description: Its output is out of date, but no data is lost. Check that it is running, and read its log.
      # `hansard worker backup` registers cursors at startup. The leaders of all shards except `meta` report them. To
      # disable this alert and the next, record `hansard:backups_unwatched` as the runbook describes.
      - alert: HansardNoBackups
        expr: >-
          absent(hansard_node_worker_still_seconds{worker=~"backup.*"}) and on () sum(hansard_node_leaders) > 1
          unless on () (kube_cronjob_created{cronjob="hansard-backup"} or hansard:backups_unwatched)
        for: 6h
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardNoBackups.md
          summary: No backup schedule has been detected for this cluster.
          description: Without backups, a disaster would lose all messages. Set up a backup schedule.
      # Counts 144 ten-minute samples with leaders. With `for: 1d`, each election or restart would reset the timer.
      - alert: HansardNoBackupsForADay
        expr: >-
          count_over_time((sum(hansard_node_leaders) > 1)[2d:10m]) > 144
          unless on () (last_over_time(hansard_node_worker_still_seconds{worker=~"backup.*"}[1d])
          or last_over_time(kube_cronjob_created{cronjob="hansard-backup"}[1d]) or hansard:backups_unwatched)
        for: 10m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardNoBackupsForADay.md
          summary: No backup schedule has been detected for a day.
          description: A disaster could lose all messages. Set up a schedule, or check that it can reach the nodes.
      # Covers the Debian package's units. Needs node_exporter with --collector.systemd.
      - alert: HansardUnitFailed
        expr: node_systemd_unit_state{name=~"hansard-.+",state="failed"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardUnitFailed.md
          summary: Unit {{ $labels.name }} has failed on {{ $labels.instance }}.
          description: systemd will not restart the unit. Read its log with journalctl.
      # The CronJob alerts need kube-state-metrics. A CronJob that has never succeeded is measured from its creation.
      - alert: HansardBackupMissing
        expr: >-
          time() - (max by (cluster, namespace) (kube_cronjob_status_last_successful_time{cronjob="hansard-backup"})
          or max by (cluster, namespace) (kube_cronjob_created{cronjob="hansard-backup"})) > 3600
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardBackupMissing.md
          summary: No backup has succeeded for {{ $value | humanizeDuration }}.
          description: A disaster would lose all messages since the last backup. Read the log of the latest Job.
      # Escalates the tickets above. Fires per schedule, including one that has never succeeded.
      - alert: HansardBackupsStopped
        expr: >-
          max by (worker) (hansard_node_worker_still_seconds{worker=~"backup.*"}) > 6 * 3600
          or time() - (max by (cluster, namespace) (kube_cronjob_status_last_successful_time{cronjob="hansard-backup"})
          or max by (cluster, namespace) (kube_cronjob_created{cronjob="hansard-backup"})) > 6 * 3600
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardBackupsStopped.md
          summary: No backup{{ with $labels.worker }} of schedule {{ . }}{{ end }} has succeeded for {{ $value | humanizeDuration }}.
          description: A disaster would lose all messages since the last backup. Read the backup worker's or Job's log.
      - alert: HansardBackupGap
        expr: sum by (cluster) (increase(hansard_node_backup_gaps_total[6h])) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardBackupGap.md
          summary: A backup chain has a gap, so whole shards are copied again.
          description: The nodes purged their logs before a backup read them. Back up more often, or raise log_bytes.
      - alert: HansardBackupDrillMissing
        expr: >-
          time() - (max by (cluster, namespace) (kube_cronjob_status_last_successful_time{cronjob="hansard-backup-drill"})
          or max by (cluster, namespace) (kube_cronjob_created{cronjob="hansard-backup-drill"})) > 8 * 86400
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardBackupDrillMissing.md
          summary: No backup restore test has succeeded for {{ $value | humanizeDuration }}.
          description: The backups may not be restorable. Read the log of the latest hansard-backup-drill Job.
      - alert: HansardDigestsNotSent
        expr: >-
          sum(increase(hansard_digests_failed_total[1h])) > 5
          unless sum(increase(hansard_digests_sent_total[1h])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardDigestsNotSent.md
          summary: Digest e-mails cannot be sent.
          description: Chat is not affected. Check the mail server, and the settings smtp_user and smtp_password.
      - alert: HansardWebhooksWaiting
        expr: max(hansard_node_hook_waiting_seconds) > 300
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardWebhooksWaiting.md
          summary: An event has waited {{ $value | humanizeDuration }} for a webhook worker.
          description: Outgoing webhooks and slash commands are delayed, but nothing is lost. Start the webhook worker.
      # Expired subscriptions are normal, and do not count.
      - alert: HansardPushesFailing
        expr: >-
          sum by (service) (increase(hansard_push_attempts_total{outcome!~"accepted|expired"}[30m])) >= 5
          > sum by (service) (increase(hansard_push_attempts_total{outcome="accepted"}[30m]))
        for: 15m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardPushesFailing.md
          summary: Most push notifications to {{ $labels.service }} are failing.
          description: Users of that browser are not notified while Hansard is closed. Read the push worker's log.
      - alert: HansardCheckpointsBehind
        expr: max by (shard) (hansard_node_checkpoint_behind_seconds) > 60
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardCheckpointsBehind.md
          summary: Shard {{ $labels.shard }} has had no new signed checkpoint for {{ $value | humanizeDuration }}.
          description: >-
            Messages are delivered, but new audit log entries have no proofs until a majority of the voters sign.
      - alert: HansardSearchBehind
        expr: max by (worker) (hansard_node_search_behind_seconds) > 300
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardSearchBehind.md
          summary: Search index {{ $labels.worker }} is {{ $value | humanizeDuration }} behind.
          description: Searches miss recent messages. Check that the search worker is running and catching up.
      # Each scan, push and digest process also reports what it leaves to others, so a part that never started shows too.
      - alert: HansardWorkerPartMissing
        expr: >-
          label_replace(max(hansard_node_search_uncovered_shards) > 0, "kind", "search", "", "")
          or label_replace(count(max by (shard) (hansard_scan_shard_covered) == 0), "kind", "scan", "", "")
          or label_replace(max by (part) (hansard_push_part_running) == 0, "kind", "push", "", "")
          or label_replace(max by (part) (hansard_digest_part_running) == 0, "kind", "digest", "", "")
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardWorkerPartMissing.md
          summary: No {{ $labels.kind }} worker handles {{ with $labels.part }}part {{ . }}{{ else }}{{ $value }} of the shards{{ end }}.
          description: >-
            Searches are incomplete, files wait for a scan, or some users get no notifications. Start the missing part.
      - alert: HansardScannerAway
        expr: max(hansard_scan_away_seconds) > 300
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardScannerAway.md
          summary: The virus scanner is unavailable, so users cannot open new files.
          description: >-
            The scanner does not respond or failed its self-test. Read the log of `hansard worker scan`, or of the node
            with the `scan` setting. Messages are not affected.
      - alert: HansardFilesWait
        expr: max(hansard_scan_oldest_waiting_seconds) > 900
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardFilesWait.md
          summary: A file has been waiting for a virus scan for {{ $value | humanizeDuration }}.
          description: Users cannot open it yet. Check whether the scanner or the file store is down or slow.
      - alert: HansardSignaturesOld
        expr: max(hansard_scan_signatures_age_seconds) > 3 * 86400
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardSignaturesOld.md
          summary: The virus scanner's signatures are {{ $value | humanizeDuration }} old.
          description: The scanner may miss new malware. Check its update service (freshclam for ClamAV).
  - name: hansard-archive
    rules:
      - alert: HansardArchiveUnreadable
        expr: (hansard_node_archive_unreadable == 1) * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 5m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardArchiveUnreadable.md
          summary: Node {{ $labels.name }} in {{ $labels.site }} cannot read archived history.
          description: Old messages are unavailable, but sending works. `hansard cluster status` shows the reason.
      # Reports the failures that the nodes' own checks miss, such as those of a single object.
      - alert: HansardArchiveFetchesFail
        expr: >-
          (increase(hansard_node_archive_fetch_failures_total[1h]) > 5
          unless on (cluster, instance) max_over_time(hansard_node_archive_unreadable[1h]) == 1)
          * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardArchiveFetchesFail.md
          summary: Some reads of archived history fail on {{ $labels.name }} in {{ $labels.site }}.
          description: A store may be slow, or an object may be damaged. The node's log names the object.
      - alert: HansardArchiveObjectsLost
        expr: sum by (cluster) (hansard_worker_archive_lost_objects) > 0
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardArchiveObjectsLost.md
          summary: No history store has an intact copy of {{ $value }} archived objects.
          description: Their messages cannot be read. Recover the objects before the stores' old versions expire.
      # The second line covers repairs before a worker's first scrape.
      - alert: HansardArchiveCopiesRepaired
        expr: >-
          count by (cluster) (increase(hansard_worker_archive_repaired_copies_total[1d]) > 0
          or (hansard_worker_archive_repaired_copies_total > 0 unless last_over_time(hansard_worker_archive_repaired_copies_total[1d] offset 1d)))
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardArchiveCopiesRepaired.md
          summary: A history store had missing or damaged objects.
          description: The worker has repaired those that it found, but the store may be losing data. Check the store.
      # Passes are at most six hours apart. Before its first pass, a worker reports the time of its start.
      - alert: HansardArchiveBehind
        expr: time() - min by (cluster) (hansard_worker_archive_last_success_timestamp_seconds) > 86400
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardArchiveBehind.md
          summary: No archiving pass has succeeded for {{ $value | humanizeDuration }}.
          description: The nodes' disks grow, and archived objects may go unverified. Read the backup worker's log.
  - name: hansard-routers
    rules:
      - alert: HansardNoRouters
        # An office may have only nodes, which serve routers in other offices.
        expr: absent(hansard_router_links) unless on () max(hansard_node_links) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardNoRouters.md
          summary: Prometheus has no metrics from any router.
          description: Either all routers are down and users cannot connect, or Prometheus cannot reach them.
      - alert: HansardRoutersNotReady
        expr: max(hansard_ready and on (cluster, instance) hansard_router_links) == 0
        for: 5m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardRoutersNotReady.md
          summary: No router is ready, so users cannot connect.
          description: Read a router's `/readyz` response. Usually the nodes or the identity provider are unreachable.
      - alert: HansardRouterDirectoryStale
        # Ignores a newly started router, which may be waiting for the cluster to bootstrap.
        expr: >-
          (hansard_router_directory_age_seconds > 10 and on (cluster, instance) time() - process_start_time_seconds > 300)
          * on (cluster, instance) group_left (name, site) hansard_build_info
        for: 15s
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardRouterDirectoryStale.md
          summary: Router {{ $labels.name }} in {{ $labels.site }} has stale cluster metadata and refuses clients.
          description: >-
            The router could miss revocations, so it also closes its sessions after 30 s. Check that the `meta` shard
            has a leader, and that the router can reach the nodes.
      - alert: HansardFeedHoles
        expr: (increase(hansard_router_feed_holes_total[15m]) > 0) * on (cluster, instance) group_left (name, site) hansard_build_info
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardFeedHoles.md
          summary: Router {{ $labels.name }} in {{ $labels.site }} detected a gap in a room's entries.
          description: >-
            The router reloaded the room, so users missed nothing. This is a bug. Save the logs and report it.
      - alert: HansardUpstreamFailures
        # Other reasons are normal responses, such as "permission denied" or "not found".
        expr: >-
          sum(rate(hansard_router_upstream_failures_total{reason=~"OUTCOME_UNKNOWN|NO_LEADER|DEADLINE_EXCEEDED|OVERLOADED|STORAGE_FULL|INTERNAL"}[5m])) > 1
        for: 5m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardUpstreamFailures.md
          summary: "{{ $value | humanize }} requests per second from routers to nodes are failing."
          description: >-
            Messages are delayed while clients retry. Check the shard leaders, and the network between routers and
            nodes.
      - alert: HansardSignInsRefused
        # Ignores user errors: wrong passwords, and expired, revoked or unknown tokens. Evaluates each router
        # separately, because one misconfigured router can lock out an office.
        expr: >-
          sum(sum by (cluster, instance) (rate(hansard_router_tokens_rejected_total{reason!~"expired|revoked|unknown|malformed|other_purpose"}[5m]))
          unless sum by (cluster, instance) (rate(hansard_router_tokens_rejected_total{reason!~"expired|revoked|unknown|malformed|other_purpose"}[5m]))
          <= 2 * sum by (cluster, instance) (rate(hansard_router_tokens_admitted_total[5m]))) > 0.2
          or sum(rate(hansard_router_sign_ins_refused_total{reason=~"provider_failed|provider_away"}[15m])) > 0.005
        for: 2m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardSignInsRefused.md
          summary: Sign-ins are failing on one or more routers ({{ $value | humanize }} per second).
          description: >-
            A router setting does not match the identity provider, or the provider is failing. Read the routers' logs.
      - alert: HansardIssuerWrong
        expr: max(hansard_router_issuer_wrong) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardIssuerWrong.md
          summary: The `issuer` setting does not match the identity provider, so its tokens are rejected.
          description: Set `issuer` to exactly the value that the provider reports, which is in the routers' logs.
      - alert: HansardKeysNotFetched
        expr: (increase(hansard_router_jwks_failures_total[1h]) > 3) * on (cluster, instance) group_left (name, site) hansard_build_info
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardKeysNotFetched.md
          summary: Router {{ $labels.name }} in {{ $labels.site }} cannot fetch the token signing keys.
          description: >-
            Routers use cached keys, and reject tokens signed with newer ones. After 24 hours, they reject all tokens
            from the identity provider.
      - alert: HansardKeysEnd
        expr: max(hansard_router_keys_age_seconds) > 18 * 3600
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardKeysEnd.md
          summary: The identity provider's signing keys have not been refreshed for {{ $value | humanizeDuration }}.
          description: After 24 hours, routers reject all the provider's tokens. Restore their access to the provider.
      - alert: HansardNoKeys
        # The delay ignores rejections while a router starts.
        expr: sum(increase(hansard_router_tokens_rejected_total{reason="no_keys"}[5m])) > 0
        for: 6m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardNoKeys.md
          summary: Routers have no signing keys from the identity provider, and reject its tokens.
          description: >-
            The provider has been unreachable for 24 hours, or since the cluster started. Read the routers' logs.
      - alert: HansardFileStoreAway
        expr: sum(increase(hansard_router_file_store_troubles_total[10m])) > 5
        for: 2m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardFileStoreAway.md
          summary: The file store is failing, so users cannot upload or open files.
          description: Text messages are not affected. Look for file store errors in the routers' logs.
      - alert: HansardDirectoryNotRead
        expr: >-
          sum(increase(hansard_router_ldap_failures_total[15m])) > 5
          unless sum(increase(hansard_router_ldap_looks_total[15m])) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardDirectoryNotRead.md
          summary: LDAP is failing, so users cannot sign in with their LDAP passwords.
          description: Existing sessions continue, even for users who leave the company. Read the routers' logs.
      - alert: HansardLeaversHeld
        expr: max(hansard_router_ldap_leavers_held) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardLeaversHeld.md
          summary: "{{ $value }} users were removed from LDAP at once, and have not been deactivated."
          description: >-
            If they have left, allow the deactivation with `hansard operator release ID`. Otherwise, check the directory
            and the LDAP settings.
      - alert: HansardAccountStopped
        expr: max(hansard_node_accounts_stopped) > 0
        labels: {severity: page}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardAccountStopped.md
          summary: Bulk messages or a mass deactivation were blocked for {{ $value }} account(s).
          description: >-
            An account may be stolen, or LDAP or SCIM tried to deactivate too many users. Run `hansard operator stopped`
            for details.
      - alert: HansardPolicyGroupLeft
        expr: time() - max(hansard_node_policy_group_left_timestamp_seconds > 0) < 3600
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardPolicyGroupLeft.md
          summary: An active user has left a group to which a policy rule applies.
          description: >-
            An information barrier or another rule may no longer cover the user. Run `hansard policy check` for details.
      - alert: HansardAccountFloods
        # Equals 3,000 messages above the per-account rate within five minutes.
        expr: sum(rate(hansard_router_flood_messages_total[5m])) > 10
        for: 1m
        labels: {severity: ticket}
        annotations:
          runbook_url: https://docs.example.com/hansard/runbook/HansardAccountFloods.md
          summary: Accounts are sending {{ $value | humanize }} messages per second above the per-account rate.
          description: Every message takes up space in the audit log. Find the sender with `hansard operator busiest`.
