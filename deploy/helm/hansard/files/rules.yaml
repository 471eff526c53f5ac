# Written by deploy/monitoring/render.py from base/shared/alerts.yaml.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: hansard
  labels: {app.kubernetes.io/name: hansard}
spec:
  groups:
    - name: hansard-shards
      rules:
        - alert: HansardShardWithoutLeader
          # Its leader may be a node that this Prometheus does not see: then some node here knows leaders of all shards.
          expr: >-
            ((sum by (shard) (hansard_node_shard_leads) == 0) unless on () max(hansard_node_known_leaders) >= max(hansard_node_shards))
            * on (shard) group_left (name) max by (shard, name) (hansard_node_shard_name{name!="-"})
          for: 30s
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardShardWithoutLeader.md
            summary: Shard {{ $labels.name }} has no leader and takes no messages.
            description: >-
              Two of its three voters can't reach each other. `hansard cluster status` names the nodes that are not reachable: bring
              one back; nothing else restores a quorum.
        - alert: HansardShardsNotLed
          expr: max(hansard_node_shards) - max(hansard_node_known_leaders) > 0
          for: 1m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardShardsNotLed.md
            summary: "{{ $value }} of the cluster's shards have no leader that any node hears."
            description: Where all nodes of a shard are gone, this alone tells it. Bring nodes back until each shard has two of its three.
        - alert: HansardShardLeaderChanges
          expr: (max by (shard) (changes(hansard_node_shard_term[10m])) > 4) * on (shard) group_left (name) max by (shard, name) (hansard_node_shard_name{name!="-"})
          for: 5m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardShardLeaderChanges.md
            summary: Shard {{ $labels.name }} keeps electing leaders.
            description: Each election stalls the shard for up to 3 s. Look for slow disks, starved CPUs and lossy links.
        - alert: HansardReplicaBehind
          expr: (max by (shard) (hansard_node_shard_replication_lag_entries) > 10000) * on (shard) group_left (name) max by (shard, name) (hansard_node_shard_name{name!="-"})
          for: 10m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardReplicaBehind.md
            summary: A replica of shard {{ $labels.name }} is {{ $value }} entries behind.
            description: >-
              The shard has a quorum without it, but can't lose another. Look for a node that is down, and at the disks and networks
              of those that are up.
        - alert: HansardReplicaStuck
          # A replica that is new applies nothing until its snapshot is there.
          expr: >-
            (hansard_node_shard_apply_lag_entries > 64 and changes(hansard_node_shard_applied_index[10m]) == 0
            unless on (cluster, instance) increase(hansard_node_snapshot_taken_bytes_total[10m]) > 0)
            * on (cluster, instance) group_left (name, site) hansard_build_info
          for: 2m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardReplicaStuck.md
            summary: Node {{ $labels.name }} in {{ $labels.site }} lacks {{ $value }} entries of shard {{ $labels.shard }}, and gets no further.
            description: >-
              The shard can't lose another replica. The log of that node, and the body of its `/readyz`, say what it lacks.
        - alert: HansardApplyBehind
          expr: >-
            (hansard_node_shard_apply_lag_entries > 10000
            unless on (cluster, instance) increase(hansard_node_snapshot_taken_bytes_total[10m]) > 0)
            * on (cluster, instance) group_left (name, site) hansard_build_info
          for: 5m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardApplyBehind.md
            summary: Node {{ $labels.name }} in {{ $labels.site }} is {{ $value }} entries behind in applying shard {{ $labels.shard }}.
            description: >-
              What it leads is acked late, and it can't take over quickly. Its CPU or its disk is slow, or it is catching up after a restart.
    - name: hansard-nodes
      rules:
        - alert: HansardNodeDown
          # Somebody misses it, and nobody else hears it: a node that is cut off hears itself. Where its name was taken, others know it by that and a part of its id.
          expr: >-
            group by (node, id, site) (hansard_node_hears == 0)
            unless on (node, id, site) (label_replace(hansard_node_hears == 1, "name", "$1", "node", "(.+?)(-[0-9a-f]{8})?")
            unless on (cluster, instance, name, site) hansard_build_info{process="node"})
          for: 5m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardNodeDown.md
            summary: No other node hears {{ $labels.node }}{{ with $labels.site }} in {{ . }}{{ end }}.
            description: Nothing is lost, but the next loss stops the shards that have voters on both. Bring it back, or replace it.
        - alert: HansardOfficeAlone
          # Only the office's own nodes can say it: for the others they are down.
          expr: >-
            group by (site) (hansard_node_office_alone == 1
            or (hansard_node_shard_alone == 1) * on (cluster, instance) group_left (site) hansard_build_info)
          for: 2m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardOfficeAlone.md
            summary: The office {{ $labels.site }} is up, and goes on alone.
            description: What is said there has no copy outside. Mend the line to the other offices before its lease ends.
        - alert: HansardLeaseEnds
          expr: max by (site) (hansard_node_office_lease_left_seconds) < max by (site) (hansard_node_office_lease_seconds) / 4
          for: 30s
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardLeaseEnds.md
            summary: The lease of {{ $labels.site }} has {{ $value | humanizeDuration }} left.
            description: When it is over, the rooms of that office take nothing until it hears `meta` again.
        - alert: HansardNoNodes
          # An office may have routers alone, which reach the nodes of others.
          expr: absent(hansard_node_leaders) unless on () max(hansard_router_links) > 0
          for: 2m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardNoNodes.md
            summary: There is no figure of any node.
            description: All are down, or Prometheus does not reach them; then no other alert can fire.
        - alert: HansardNodesNotWatched
          # Of each site of which it has any; or of all, though routers reach them.
          expr: >-
            count by (site) (max by (node, id, site) (hansard_node_hears) == 1)
            - on (site) count by (site) (hansard_node_leaders * on (cluster, instance) group_left (site) hansard_build_info) > 0
            or max(hansard_router_links) > 0 unless on () hansard_node_leaders
          for: 10m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardNodesNotWatched.md
            summary: "{{ $value }} nodes run{{ with $labels.site }} in {{ . }}{{ end }} of which Prometheus has no figures."
            description: Alerts don't see them. Look at Prometheus's targets, and at the NetworkPolicy.
        - alert: HansardNotReady
          # Or a router that is gone, which no other process misses. HansardNodeDown tells of nodes.
          expr: >-
            (hansard_ready == 0) * on (cluster, instance) group_left (name, site) hansard_build_info
            or up == 0 and on (cluster, instance) max_over_time(hansard_router_links[7d:1h])
          for: 15m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardNotReady.md
            summary: "{{ or $labels.name $labels.pod $labels.instance }}{{ with $labels.site }} in {{ . }}{{ end }} has not been ready for a quarter of an hour."
            description: The body of its `/readyz` says what it lacks, and so does its log. If nothing answers, it has ended. Rolling updates wait for it.
        - alert: HansardNodeNotAccepting
          expr: (hansard_node_accepting == 0) * on (cluster, instance) group_left (name, site) hansard_build_info
          for: 1m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardNodeNotAccepting.md
            summary: Node {{ $labels.name }} in {{ $labels.site }} takes no more messages, its disk is nearly full.
            description: Grow its volume. Reads go on; writes are refused with STORAGE_FULL.
        - alert: HansardDiskFillsUp
          # The time at which nothing is left: within a day if it goes on as for three hours, or within a week as for a day. Hours in which the
          # node took snapshots in don't count: who is new or was away fills the disk with what it lacks, and then no more.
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
            description: Grow its volume before. Below 512 MiB the node takes no more messages.
        - alert: HansardFsyncSlow
          expr: >-
            (histogram_quantile(0.99, sum by (cluster, instance, le) (rate(hansard_node_fsync_seconds_bucket[5m]))) > 0.1)
            * on (cluster, instance) group_left (name, site) hansard_build_info
          for: 10m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardFsyncSlow.md
            summary: One sync in a hundred takes the disk of {{ $labels.name }} in {{ $labels.site }} {{ $value | humanizeDuration }} or longer.
            description: Each message waits for the syncs of two nodes. Look for others who write to that disk, and at its health.
        - alert: HansardClockOff
          expr: (abs(hansard_node_clock_seconds - timestamp(hansard_node_clock_seconds)) > 2) * on (cluster, instance) group_left (name, site) hansard_build_info
          for: 5m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardClockOff.md
            summary: The clock of {{ $labels.name }} in {{ $labels.site }} is {{ $value | humanizeDuration }} off.
            description: >-
              Nothing is lost by it: times in the record increase whatever clocks say. But what this node stamps is wrong, and beyond 10 s
              from most other nodes' clocks it leads nothing. Look at its time synchronisation.
        - alert: HansardClocksNotBelieved
          expr: max(hansard_node_clocks_disbelieved_seconds) > 0
          for: 5m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardClocksNotBelieved.md
            summary: Most clocks are {{ $value | humanizeDuration }} ahead of what the cluster believes.
            description: >-
              Until they are mended, or believed after a day, no text is erased by its age and no act takes effect by itself that was not due
              before. Compare them with a clock of your own.
        - alert: HansardLogQueueLong
          # Each shard has only a few entries under way, so the queue stays short even before a disk that hangs; and a sync that never ends is in no histogram.
          expr: >-
            (hansard_node_log_queue_depth > 100 or hansard_node_log_queue_depth > 0 and increase(hansard_node_fsyncs_total[5m]) == 0)
            * on (cluster, instance) group_left (name, site) hansard_build_info
          for: 5m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardLogQueueLong.md
            summary: The log writer of {{ $labels.name }} in {{ $labels.site }} can't keep up.
            description: The disk's fsync is slow or hangs, or the node has more load than it can take. Acks are late.
        - alert: HansardRestarts
          # A process that ends again and again is away most of the time, and its other figures with it.
          expr: changes(process_start_time_seconds[30m]) > 2 and on (cluster, instance) max_over_time(hansard_build_info[30m])
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardRestarts.md
            summary: "{{ or $labels.pod $labels.instance }} keeps restarting."
            description: A node ends on a storage error rather than guess. Its log says which, and what to do.
    - name: hansard-processes
      rules:
        - alert: HansardCertificateEnds
          expr: (hansard_certificate_left_seconds < 14 * 86400) * on (cluster, instance) group_left (name, site) hansard_build_info
          for: 10m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardCertificateEnds.md
            summary: A certificate of {{ $labels.name }} in {{ $labels.site }} ends in {{ $value | humanizeDuration }}.
            description: Renew it. New files are taken up within seconds, without a restart.
        - alert: HansardCertificateEndsSoon
          expr: (hansard_certificate_left_seconds < 2 * 86400) * on (cluster, instance) group_left (name, site) hansard_build_info
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardCertificateEndsSoon.md
            summary: A certificate of {{ $labels.name }} in {{ $labels.site }} ends in {{ $value | humanizeDuration }}.
            description: >-
              From then on everybody refuses this process. Certificates that were issued together end together, and the cluster with them.
        - alert: HansardDescriptorsShort
          expr: (process_open_fds / process_max_fds > 0.8) * on (cluster, instance) group_left (name, site) hansard_build_info
          for: 5m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardDescriptorsShort.md
            summary: "{{ $labels.name }} in {{ $labels.site }} has {{ $value | humanizePercentage }} of the descriptors open that it may have."
            description: Without any it takes no connections, and fails its probes. Raise the hard limit of its machine, or add routers.
        - alert: HansardReleasesMixed
          # Nodes and routers of 0.1 don't tell their release, and count as one more.
          expr: count(count by (version) (hansard_build_info or on (cluster, instance) (hansard_node_leaders or hansard_router_links))) > 1
          for: 2d
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardReleasesMixed.md
            summary: "{{ $value }} releases have been running side by side for two days."
            description: An upgrade was not brought to its end. The cluster's feature level waits for it.
        - alert: HansardWorkerStandsStill
          expr: max by (worker) (hansard_node_worker_still_seconds) > 3600
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardWorkerStandsStill.md
            summary: The worker {{ $labels.worker }} has not gone on with the record for {{ $value | humanizeDuration }}.
            description: Nothing waits for it, and nothing is lost. Look whether its process runs, and what it says.
        # `hansard worker backup` has a cursor from its start on, of which leaders tell; one who leads `meta` alone has none.
        # Whoever backs up otherwise, or not at all, switches this alert and the next off by recording `hansard:backups_unwatched`: see its page.
        - alert: HansardNoBackups
          expr: >-
            absent(hansard_node_worker_still_seconds{worker=~"backup.*"}) and on () sum(hansard_node_leaders) > 1
            unless on () (kube_cronjob_created{cronjob="hansard-backup"} or hansard:backups_unwatched)
          for: 6h
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardNoBackups.md
            summary: Nobody takes backups of this cluster, as far as anything tells.
            description: A disaster would take all that was said.
        # Shards were led here for more than 144 times ten minutes. With `for: 1d` each election or restart would have the day begin anew.
        - alert: HansardNoBackupsForADay
          expr: >-
            count_over_time((sum(hansard_node_leaders) > 1)[2d:10m]) > 144
            unless on () (last_over_time(hansard_node_worker_still_seconds{worker=~"backup.*"}[1d])
            or last_over_time(kube_cronjob_created{cronjob="hansard-backup"}[1d]) or hansard:backups_unwatched)
          for: 10m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardNoBackupsForADay.md
            summary: For a day nobody has taken a backup of this cluster, as far as anything tells.
            description: A disaster would take all that was said. No schedule of backups reaches the nodes, or there is none.
        # Drills and services of the Debian package, by node_exporter with --collector.systemd.
        - alert: HansardUnitFailed
          expr: node_systemd_unit_state{name=~"hansard-.+",state="failed"} == 1
          for: 5m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardUnitFailed.md
            summary: "{{ $labels.name }} has failed on {{ $labels.instance }}."
            description: systemd does not start it again by itself. Its log says why.
        # The two CronJobs of components/backup, by the figures of kube-state-metrics. One that has never succeeded counts from its creation.
        - alert: HansardBackupMissing
          expr: >-
            time() - (max by (cluster, namespace) (kube_cronjob_status_last_successful_time{cronjob="hansard-backup"})
            or max by (cluster, namespace) (kube_cronjob_created{cronjob="hansard-backup"})) > 3600
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardBackupMissing.md
            summary: No backup has been taken for {{ $value | humanizeDuration }}.
            description: A disaster would take all that was said since. The log of the CronJob's last pod says why.
        # Of each schedule by itself, those that have never worked included. The tickets above came hours ago.
        - alert: HansardBackupsStopped
          expr: >-
            max by (worker) (hansard_node_worker_still_seconds{worker=~"backup.*"}) > 6 * 3600
            or time() - (max by (cluster, namespace) (kube_cronjob_status_last_successful_time{cronjob="hansard-backup"})
            or max by (cluster, namespace) (kube_cronjob_created{cronjob="hansard-backup"})) > 6 * 3600
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardBackupsStopped.md
            summary: What was said in the last {{ $value | humanizeDuration }} is in no backup{{ with $labels.worker }} of {{ . }}{{ end }}.
            description: A disaster would take it. The log of what takes the backups says why it fails.
        - alert: HansardBackupDrillMissing
          expr: >-
            time() - (max by (cluster, namespace) (kube_cronjob_status_last_successful_time{cronjob="hansard-backup-drill"})
            or max by (cluster, namespace) (kube_cronjob_created{cronjob="hansard-backup-drill"})) > 8 * 86400
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardBackupDrillMissing.md
            summary: No backup has been restored in a drill for {{ $value | humanizeDuration }}.
            description: Nobody knows whether the backups are good. The log of the drill's last pod says what it found.
        - alert: HansardDigestsNotSent
          expr: >-
            sum(increase(hansard_digests_failed_total[1h])) > 5
            unless sum(increase(hansard_digests_sent_total[1h])) > 0
          for: 10m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardDigestsNotSent.md
            summary: The company's mail server takes no e-mails to people who are away.
            description: Nothing is lost but these e-mails. Look at the mail server, and at smtp_user and smtp_password.
        - alert: HansardCheckpointsBehind
          expr: max by (shard) (hansard_node_checkpoint_behind_seconds) > 60
          for: 5m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardCheckpointsBehind.md
            summary: Nobody has signed how the record of shard {{ $labels.shard }} stands for {{ $value | humanizeDuration }}.
            description: Messages pass, and nothing is lost; what was said since can't be proved until most of its nodes sign.
        - alert: HansardSearchBehind
          expr: max by (worker) (hansard_node_search_behind_seconds) > 300
          for: 10m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardSearchBehind.md
            summary: The search index {{ $labels.worker }} lacks what was said in the last {{ $value | humanizeDuration }}.
            description: People don't find new messages there. It catches up by itself, unless it is gone.
        - alert: HansardScannerAway
          expr: max(hansard_scan_away_seconds) > 300
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardScannerAway.md
            summary: No virus scanner looks into files, and people can't open new ones.
            description: >-
              It does not answer, or would let viruses pass: the log of `hansard worker scan`, or of the node with `scan`, says what to change.
              Messages go on, and files wait.
        - alert: HansardFilesWait
          expr: max(hansard_scan_oldest_waiting_seconds) > 900
          for: 5m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardFilesWait.md
            summary: A file has waited for the virus scanner for {{ $value | humanizeDuration }}.
            description: Nobody can open it until then. The scanner is away or too slow, or the store of files is.
        - alert: HansardSignaturesOld
          expr: max(hansard_scan_signatures_age_seconds) > 3 * 86400
          for: 1h
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardSignaturesOld.md
            summary: The virus scanner's signatures are {{ $value | humanizeDuration }} old.
            description: It finds nothing newer. Look why they are not updated; with clamd that is freshclam's work.
    - name: hansard-routers
      rules:
        - alert: HansardNoRouters
          # An office may have nodes alone, which routers of others reach.
          expr: absent(hansard_router_links) unless on () max(hansard_node_links) > 0
          for: 2m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardNoRouters.md
            summary: There is no figure of any router.
            description: All are down, and nobody can connect; or Prometheus does not reach them.
        - alert: HansardRoutersNotReady
          expr: max(hansard_ready and on (cluster, instance) hansard_router_links) == 0
          for: 5m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardRoutersNotReady.md
            summary: No router is ready, and nobody can come in.
            description: The body of a router's `/readyz` says what it lacks; mostly the cluster, or the keys of the identity provider.
        - alert: HansardRouterDirectoryStale
          # One that has just begun may wait for a cluster that is being founded.
          expr: >-
            (hansard_router_directory_age_seconds > 10 and on (cluster, instance) time() - process_start_time_seconds > 300)
            * on (cluster, instance) group_left (name, site) hansard_build_info
          for: 15s
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardRouterDirectoryStale.md
            summary: Router {{ $labels.name }} in {{ $labels.site }} has no fresh news of the cluster, and admits nobody.
            description: >-
              Revocations could be missed, so after 30 s it closes its sessions too. Look whether `meta` has a leader, and whether the
              router reaches the nodes.
        - alert: HansardFeedHoles
          expr: (increase(hansard_router_feed_holes_total[15m]) > 0) * on (cluster, instance) group_left (name, site) hansard_build_info
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardFeedHoles.md
            summary: Router {{ $labels.name }} in {{ $labels.site }} saw a hole in a room's feed.
            description: It reads the room again from storage, so nobody misses anything; but this is a fault. Keep the logs and report it.
        - alert: HansardUpstreamFailures
          # The other reasons are answers, to people who may not do something or ask for what is not there.
          expr: >-
            sum(rate(hansard_router_upstream_failures_total{reason=~"OUTCOME_UNKNOWN|NO_LEADER|DEADLINE_EXCEEDED|OVERLOADED|STORAGE_FULL|INTERNAL"}[5m])) > 1
          for: 5m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardUpstreamFailures.md
            summary: Calls to nodes fail, {{ $value | humanize }} a second.
            description: People see "unknown" and retry. Look at the shards' leaders, and at the links between routers and nodes.
        - alert: HansardSignInsRefused
          # Tokens that have ended, were revoked or are unknown to the cluster that gives them, and wrong passwords, are people's own affair.
          # Each router is judged by itself, as one with a wrong setting shuts an office out.
          expr: >-
            sum(sum by (cluster, instance) (rate(hansard_router_tokens_rejected_total{reason!~"expired|revoked|unknown|malformed|other_purpose"}[5m]))
            unless sum by (cluster, instance) (rate(hansard_router_tokens_rejected_total{reason!~"expired|revoked|unknown|malformed|other_purpose"}[5m]))
            <= 2 * sum by (cluster, instance) (rate(hansard_router_tokens_admitted_total[5m]))) > 0.2
            or sum(rate(hansard_router_sign_ins_refused_total{reason=~"provider_failed|provider_away"}[15m])) > 0.005
          for: 2m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardSignInsRefused.md
            summary: Most people who come to one or more routers are refused, {{ $value | humanize }} a second.
            description: A setting of the routers does not fit the identity provider, or the provider fails. Their logs say which, and what to set.
        - alert: HansardIssuerWrong
          expr: max(hansard_router_issuer_wrong) > 0
          for: 1m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardIssuerWrong.md
            summary: The identity provider calls itself something else than the setting `issuer`, and none of its tokens is taken.
            description: A router's log says what it calls itself. Set exactly that.
        - alert: HansardKeysNotFetched
          expr: (increase(hansard_router_jwks_failures_total[1h]) > 3) * on (cluster, instance) group_left (name, site) hansard_build_info
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardKeysNotFetched.md
            summary: Router {{ $labels.name }} in {{ $labels.site }} can't read the keys that sign tokens.
            description: All routers go on with those that they had, refuse tokens that are signed by newer ones, and admit nobody by such tokens after a day.
        - alert: HansardKeysEnd
          expr: max(hansard_router_keys_age_seconds) > 18 * 3600
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardKeysEnd.md
            summary: The identity provider has not told its keys for {{ $value | humanizeDuration }}.
            description: After a day nobody is admitted by its tokens any more, since one of the keys may have been withdrawn.
        - alert: HansardNoKeys
          # For longer than a router takes at its start.
          expr: sum(increase(hansard_router_tokens_rejected_total{reason="no_keys"}[5m])) > 0
          for: 6m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardNoKeys.md
            summary: Routers have no keys of the identity provider, and admit nobody by its tokens.
            description: It has told none for a day, or was away when the whole cluster was started. Routers' logs say why it can't be asked.
        - alert: HansardFileStoreAway
          expr: sum(increase(hansard_router_file_store_troubles_total[10m])) > 5
          for: 2m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardFileStoreAway.md
            summary: The store of files fails or hangs, and people can neither send nor open any.
            description: Messages go on. Routers' logs say what the store answers, if it does.
        - alert: HansardDirectoryNotRead
          expr: >-
            sum(increase(hansard_router_ldap_failures_total[15m])) > 5
            unless sum(increase(hansard_router_ldap_looks_total[15m])) > 0
          for: 5m
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardDirectoryNotRead.md
            summary: The company's directory can't be read by LDAP, and nobody can sign in by its passwords.
            description: Who is in goes on, also who leaves the company now. A router's log says why it can't be read.
        - alert: HansardLeaversHeld
          expr: max(hansard_router_ldap_leavers_held) > 0
          for: 2m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardLeaversHeld.md
            summary: "{{ $value }} people are gone from the company's directory at once, and nobody is locked out."
            description: If they have left, an operator says so by `hansard operator release`. If not, the directory or what is read of it was changed by mistake.
        - alert: HansardAccountStopped
          expr: max(hansard_node_accounts_stopped) > 0
          labels: {severity: page}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardAccountStopped.md
            summary: "{{ $value }} accounts have sent the same to many people within minutes, which was stopped."
            description: It may be a stolen account, or the company's directory that would lock out many at once. `hansard operator stopped` says whose it is, and where the link leads.
        - alert: HansardAccountFloods
          # Some thousand messages within minutes, beyond what people type.
          expr: sum(rate(hansard_router_flood_messages_total[5m])) > 10
          for: 1m
          labels: {severity: ticket}
          annotations:
            runbook_url: https://docs.example.com/hansard/runbook/HansardAccountFloods.md
            summary: Somebody writes {{ $value | humanize }} messages a second more than people type.
            description: All of it is kept for ever. `hansard operator busiest` says who it is.
