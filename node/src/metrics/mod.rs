//! The node's Prometheus metrics. The finest label is the shard, never a room or a user.

use std::time::UNIX_EPOCH;
use std::{
    fmt,
    sync::{Arc, Weak, atomic::Ordering},
};

use hansard_runtime::Metrics;
use hansard_storage::{DurationHistogram, disk_bytes};
use prometheus_client::{
    collector::Collector,
    encoding::{DescriptorEncoder, EncodeMetric, NoLabelSet},
    metrics::{MetricType, counter::ConstCounter, gauge::ConstGauge},
    registry::{Registry, Unit},
};

use crate::{counters::Counters, placement::leaders, raft::service::Stores, state::Node};

mod hooks;
mod office;
mod peers;
mod shard_capacity;
mod shards;
pub(crate) mod workers;

pub(crate) use shard_capacity::ShardShortage;
pub(crate) use shards::bytes as shard_bytes;

pub(crate) fn register_counters(metrics: &Metrics) -> Counters {
    let counters = Counters::default();
    metrics.register(|registry| {
        registry.register("node_proposals", "User commands committed", counters.proposals.clone());
        registry.register("node_refusals", "Router requests refused, by reason", counters.refusals.clone());
        registry.register("node_calls", "Requests received from routers", counters.calls.clone());
        registry.register("node_terms", "Raft terms started, across all shards on this node", counters.terms.clone());
    });
    counters
}

/// Registers the values that are read at each scrape.
pub(crate) fn register_state(metrics: &Metrics, node: &Arc<Node>) {
    let state = NodeState(Arc::downgrade(node));
    metrics.register(|registry: &mut Registry| registry.register_collector(Box::new(state)));
}

struct NodeState(Weak<Node>);

impl fmt::Debug for NodeState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NodeState")
    }
}

impl Collector for NodeState {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
        let Some(node) = self.0.upgrade() else { return Ok(()) };
        let store = node.member.store.stats().view();
        let memory = node.member.store.engine_memory();
        let fanout = node.routers.fanout.gauges();
        let transfers = node.member.host.transfers();
        let pages = node.member.host.pages();
        let (page_fetches, page_failures) = pages.fetch_counts();
        let is_archive_unreadable = node.member.archive_status.lock().problem.is_some();
        // A failed read stops the node, and the store reports the error.
        let state_bytes = node.member.store.state_bytes().unwrap_or(0);
        for (name, help, value) in [
            ("node_fsyncs", "Log fsyncs, across all shards", store.fsyncs),
            ("node_log_written_bytes", "Bytes written to the log", store.log_bytes_written),
            ("node_log_batches", "Log batches synced", store.batches),
            ("node_own_signals_sent", "Read marks and own updates sent to routers", node.routers.links.own_sent()),
            ("node_presence_signals_sent", "Presence signals sent to routers", node.routers.links.presence_sent()),
            ("node_list_changes_sent", "Room list changes sent to routers", node.routers.fanout.changes.sent()),
            ("node_log_records", "Log records synced", store.records),
            ("node_state_written_bytes", "Bytes written to the state engine", store.state_bytes_written),
            ("node_state_read_bytes", "Bytes of rows read from the state engine", store.state_bytes_read),
            ("node_log_damaged_reads", "Reads that found a damaged log entry", store.damaged_log_reads),
            ("node_backup_gaps", "Log reads of a backup that no replica could serve", store.backup_gaps),
            ("node_verified_bytes", "Stored bytes verified in the background", store.verified_bytes),
            ("node_archive_fetches", "Reads of archived pages from the history stores", page_fetches),
            ("node_archive_fetch_failures", "Archived pages that could not be read", page_failures),
            ("node_state_flushes", "State engine flushes", store.flushes),
            ("node_snapshot_sent_bytes", "Snapshot bytes sent to other nodes", transfers.sent_bytes()),
            ("node_snapshot_taken_bytes", "Snapshot bytes received from other nodes", transfers.received_bytes()),
            (
                "node_history_sent_bytes",
                "Bytes of old log entries sent to nodes that are catching up",
                transfers.catch_up_bytes(),
            ),
        ] {
            let counter = ConstCounter::new(value);
            counter.encode(encoder.encode_descriptor(name, help, None, counter.metric_type())?)?;
        }
        for (name, help, value) in [
            ("node_links", "Connected routers", node.routers.links.count() as i64),
            ("node_declarations", "Users and rooms declared by routers", node.routers.links.declarations() as i64),
            (
                "node_revoked_tokens",
                "Revoked tokens that have not been purged",
                node.member.view().map_or(0, |view| view.tokens.len()) as i64,
            ),
            ("node_subscriptions", "Room subscriptions from routers", fanout.subscriptions.load(Ordering::Relaxed)),
            (
                "node_subscriptions_lagging",
                "Lagging room subscriptions served from storage",
                fanout.lagging.load(Ordering::Relaxed),
            ),
            ("node_leaders", "Shards that this node leads", shards::led_count(&node) as i64),
            ("node_log_bytes", "Log size on disk in bytes, across all shards", store.log_bytes as i64),
            ("node_log_queue_depth", "Operations queued for the log writer", store.queue_depth as i64),
            ("node_disk_free_bytes", "Free disk space in bytes", store.free_bytes as i64),
            ("node_disk_bytes", "Total disk size in bytes", disk_bytes(&node.member.config.data).unwrap_or(0) as i64),
            ("node_disk_slow", "Whether the disk hangs or is very slow", i64::from(node.member.disk().report.is_slow)),
            ("node_disk_damaged", "Whether stored data is unreadable", i64::from(node.member.store.is_damaged())),
            ("node_erasure_age_seconds", "Age of the oldest erasure that is still on disk", store.erasure_age_s as i64),
            (
                "node_erasure_deadline_seconds",
                "The setting forget_within_s",
                node.member.config.forget_within.as_secs() as i64,
            ),
            ("node_block_cache_bytes", "Memory used by the read cache", memory.block_cache as i64),
            ("node_write_buffer_bytes", "Memory used by the write buffers", memory.write_buffers as i64),
            ("node_archive_cache_bytes", "Memory used by cached archived pages", pages.bytes() as i64),
            (
                "node_archive_unreadable",
                "Whether the last check of the history stores failed",
                is_archive_unreadable.into(),
            ),
            ("node_log_cache_bytes", "Memory used by cached log entries", store.tail_cache_bytes as i64),
            ("node_shard_caches_bytes", "Estimated memory used by all shard caches", shards::cache_bytes(&node) as i64),
            ("node_state_bytes", "State size on disk in bytes, excluding the log", state_bytes as i64),
            (
                "node_accepting",
                "Whether there is enough disk space to accept messages",
                i64::from(node.member.store.accepting()),
            ),
            (
                "node_known_leaders",
                "Shards whose leader this node knows",
                leaders(&node.member, &node.routers.directory).len() as i64,
            ),
        ] {
            let gauge = ConstGauge::new(value);
            gauge.encode(encoder.encode_descriptor(name, help, None, gauge.metric_type())?)?;
        }
        let ahead_us = node.member.clocks.all(node.member.local.id).get(&node.member.local.id).copied();
        let jump_us = node.member.clocks.untrusted_time().map_or(0, |found| found.reported_us - found.trusted_us);
        for (name, help, us) in [
            ("node_clock_seconds", "This node's wall clock, Unix time", Some(node.member.seams.clock.now_us())),
            ("node_clock_ahead_seconds", "Offset of this node's clock from the median of all nodes", ahead_us),
            (
                "node_clocks_disbelieved_seconds",
                "How far most clocks are ahead of the trusted cluster time",
                Some(jump_us),
            ),
        ] {
            let Some(us) = us else { continue };
            let gauge = ConstGauge::new(us as f64 / 1e6);
            gauge.encode(encoder.encode_descriptor(name, help, None, gauge.metric_type())?)?;
        }
        let repaired = node.member.lifecycle.repaired.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
        let (name, help) = ("node_disk_repaired_timestamp_seconds", "Unix time of the last repair, or 0");
        // The encoder does not escape label values.
        let path = [("path", node.member.config.data.display().to_string().replace(['"', '\\', '\n'], "_"))];
        ConstGauge::new(repaired.unwrap_or_default().as_secs_f64())
            .encode(encoder.encode_descriptor(name, help, None, MetricType::Gauge)?.encode_family(&path)?)?;
        let timings = node.member.host.timings();
        for (name, help, took) in [
            ("node_fsync", "Log fsync duration", &node.member.store.stats().sync_durations),
            ("node_commit", "Time from proposal until commit and apply on this node", &timings.commits),
            ("node_apply", "Time to apply a batch of committed entries", &timings.applies),
        ] {
            durations(&mut encoder, name, help, took)?;
        }
        peers::encode(&node.member, &mut encoder)?;
        office::encode(&node.member, &mut encoder)?;
        shard_capacity::encode(&node, &mut encoder)?;
        hooks::encode(&node, &mut encoder)?;
        workers::encode(&node, &mut encoder)?;
        workers::searches(&node, &mut encoder)?;
        workers::search_coverage(&node, &mut encoder)?;
        shards::encode(&node, state_bytes, &mut encoder)
    }
}

fn durations(
    encoder: &mut DescriptorEncoder<'_>,
    name: &str,
    help: &str,
    took: &DurationHistogram,
) -> Result<(), fmt::Error> {
    let (sum, steps) = took.view();
    let count = steps.iter().map(|(_, count)| count).sum();
    let mut samples = encoder.encode_descriptor(name, help, Some(&Unit::Seconds), MetricType::Histogram)?;
    samples.encode_histogram::<NoLabelSet>(sum, count, &steps, None)
}
