//! Metrics with one sample for each hosted shard.

use std::sync::atomic::Ordering;
use std::{collections::BTreeMap, fmt};

use hansard_domain::archive;
use hansard_domain::{ShardId, office, read};
use prometheus_client::{
    encoding::{DescriptorEncoder, EncodeMetric},
    metrics::gauge::ConstGauge,
};

use crate::{
    member::archive_status::equivalent_entries,
    placement::replica_reports,
    shard::{Replica, name_of},
    state::Node,
};

pub(super) fn cache_bytes(node: &Node) -> usize {
    node.member.replicas().map(|replica| replica.progress().cache_bytes.load(Ordering::Relaxed)).sum()
}

pub(super) fn led_count(node: &Node) -> usize {
    node.member.replicas().filter(Replica::is_leader).count()
}

/// Reads one metric from a replica. Returns `None` if the metric does not apply to the replica.
type Reading = fn(&Node, &Replica) -> Option<i64>;

const READINGS: [(&str, &str, Reading); 15] = [
    ("node_shard_term", "The shard's Raft term", |_, replica| Some(replica.leadership().borrow().term as i64)),
    ("node_shard_leads", "Whether this node leads the shard", |_, replica| Some(i64::from(replica.is_leader()))),
    ("node_shard_applied_index", "Index of the last applied entry", |_, replica| {
        Some(replica.status().applied_index as i64)
    }),
    ("node_shard_record_entries", "Entries in the shard's audit log", |_, replica| {
        Some(replica.status().record.size as i64)
    }),
    ("node_shard_apply_lag_entries", "Entries committed but not yet applied", |_, replica| {
        Some(replica.lag().apply as i64)
    }),
    ("node_shard_snapshot_lag_entries", "Entries applied since the last snapshot", |_, replica| {
        Some(replica.lag().snapshot as i64)
    }),
    (
        "node_shard_replication_lag_entries",
        "Entries by which the slowest follower lags; reported by the leader",
        |node, replica| replica_reports::replication_lag(&node.member, replica).map(|entries| entries as i64),
    ),
    (
        "node_checkpoint_behind_seconds",
        "How long the shard's audit log has had entries without a checkpoint; reported by the leader",
        |node, replica| {
            let behind_us = |since_us| node.member.seams.clock.now_us().saturating_sub(since_us).max(0);
            let since_us = node.checkpoints.uncovered_us(replica.id());
            replica.is_leader().then(|| since_us.map_or(0, behind_us) / 1_000_000)
        },
    ),
    (
        "node_shard_alone",
        "Whether the shard's audit log marks its home office as isolated; reported by the leader",
        |node, replica| {
            node.member.host.get(replica.id()).filter(|_| replica.is_leader())?.lease_state()?;
            office::state(&replica.rows()).ok().map(|state| i64::from(state.is_isolated()))
        },
    ),
    ("node_shard_waiting_acks", "Acknowledgements waiting for an off-site replica", |node, replica| {
        let shard = node.member.host.get(replica.id())?;
        shard.lease_state().map(|_| shard.pending_responses() as i64)
    }),
    ("node_shard_entry_index_complete", "Whether the entry index covers the whole audit log", |_, replica| {
        (replica.status().record.size > 0)
            .then(|| read::is_entry_index_complete(&replica.rows()).ok().map(i64::from))?
    }),
    ("node_shard_has_archive", "Whether some of the shard's history is only in the history stores", |_, replica| {
        archive::pages(&replica.rows(), None, 1).ok().map(|pages| pages.len() as i64)
    }),
    ("node_shard_archived_entries", "Entries up to which the shard's audit log is archived", |node, replica| {
        Some(node.member.archive_status.lock().of(replica.id()).map_or(0, |archive| archive.entries as i64))
    }),
    ("node_shard_archive_bytes", "Size of the shard's objects in each history store", |node, replica| {
        Some(node.member.archive_status.lock().of(replica.id()).map_or(0, |archive| archive.stored_bytes as i64))
    }),
    ("node_shard_time_index_complete", "Whether the time index covers all of the shard's data", |_, replica| {
        // An empty shard has nothing to index, and gets its index after its first write.
        let has_index = replica.id() != ShardId::META && replica.status().record.size > 0;
        has_index.then(|| read::is_time_index_complete(&replica.rows()).ok().map(i64::from))?
    }),
];

pub(super) fn encode(node: &Node, state_bytes: u64, encoder: &mut DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
    let mut hosted: Vec<Replica> = node.member.replicas().collect();
    hosted.sort_unstable_by_key(Replica::id);
    for (name, help, reading) in READINGS {
        encode_per_shard(encoder, name, help, hosted.iter().map(|replica| (replica.id(), reading(node, replica))))?;
    }
    encode_follower_lags(node, &hosted, encoder)?;
    let help = "Estimated size of the shard's state on disk in bytes";
    let bytes = shares(node, state_bytes, &hosted);
    encode_per_shard(
        encoder,
        "node_shard_bytes",
        help,
        hosted.iter().map(Replica::id).zip(bytes.into_iter().map(Some)),
    )?;

    let Some(view) = node.member.view() else { return Ok(()) };
    let kind = ConstGauge::new(0i64).metric_type();
    let help = "The revision of placement and revocations that this node has applied";
    let revision = encoder.encode_descriptor("node_directory_revision", help, None, kind)?;
    ConstGauge::new(view.revision as i64).encode(revision)?;
    let assigned = hosted.iter().map(Replica::id).filter(|shard| *shard != ShardId::META).map(|shard| {
        let is_assigned = view.place_or_forming(shard).is_some_and(|place| place.has_replica(node.member.local.id));
        (shard, Some(i64::from(is_assigned)))
    });
    encode_per_shard(encoder, "node_shard_assigned", "Whether the placement assigns the shard to this node", assigned)?;
    let mut names = encoder.encode_descriptor(
        "node_shard_name",
        "Always 1; maps each shard on this node to its name",
        None,
        kind,
    )?;
    for shard in hosted.iter().map(Replica::id) {
        let labels = [("shard", shard.to_string()), ("name", name_of(&view, shard))];
        ConstGauge::new(1i64).encode(names.encode_family(&labels)?)?;
    }
    Ok(())
}

fn encode_follower_lags(node: &Node, hosted: &[Replica], encoder: &mut DescriptorEncoder<'_>) -> fmt::Result {
    let (help, kind) =
        ("Entries by which a follower lags; reported by the leader", ConstGauge::new(0i64).metric_type());
    let mut samples = encoder.encode_descriptor("node_replica_lag_entries", help, None, kind)?;
    for replica in hosted {
        for (follower, entries) in replica_reports::follower_lags(&node.member, replica) {
            // A node and its replacement can have the same name.
            let labels = [
                ("shard", replica.id().to_string()),
                ("replica", follower.name),
                ("replica_id", follower.id.to_string()),
            ];
            ConstGauge::new(entries as i64).encode(samples.encode_family(&labels)?)?;
        }
    }
    Ok(())
}

fn encode_per_shard(
    encoder: &mut DescriptorEncoder<'_>,
    name: &str,
    help: &str,
    values: impl Iterator<Item = (ShardId, Option<i64>)>,
) -> Result<(), fmt::Error> {
    let kind = ConstGauge::new(0i64).metric_type();
    let mut samples = encoder.encode_descriptor(name, help, None, kind)?;
    for (shard, value) in values {
        let Some(value) = value else { continue };
        ConstGauge::new(value).encode(samples.encode_family(&[("shard", shard.to_string())])?)?;
    }
    Ok(())
}

/// Returns the estimated disk usage of each hosted shard, in bytes.
pub(crate) fn bytes(node: &Node) -> BTreeMap<ShardId, u64> {
    let hosted: Vec<Replica> = node.member.replicas().collect();
    let bytes = shares(node, node.member.store.state_bytes().unwrap_or(0), &hosted);
    hosted.iter().map(Replica::id).zip(bytes.into_iter().map(|bytes| bytes.unsigned_abs())).collect()
}

/// Estimates each shard's size from its number of entries and the size of its recent entries, since all shards' rows
/// share the same files.
fn shares(node: &Node, state_bytes: u64, hosted: &[Replica]) -> Vec<i64> {
    let weighed = hosted.iter().map(|replica| {
        let (progress, archive) = (replica.progress(), node.member.archive_status.lock().of(replica.id()));
        (equivalent_entries(progress.record().size, archive), progress.entry_bytes(replica.rows().written()))
    });
    spread(state_bytes, &weighed.collect::<Vec<_>>())
}

/// Divides bytes among shards by entry count times average entry size. A shard without recent entries is assumed to
/// have entries of the same size as the others.
fn spread(bytes: u64, shards: &[(u64, Option<f64>)]) -> Vec<i64> {
    let known: Vec<f64> = shards.iter().filter_map(|(_, weight)| *weight).collect();
    let mean = if known.is_empty() { 1.0 } else { known.iter().sum::<f64>() / known.len() as f64 };
    let weights: Vec<f64> = shards.iter().map(|(size, weight)| *size as f64 * weight.unwrap_or(mean)).collect();
    let all: f64 = weights.iter().sum();
    weights.iter().map(|weight| if all > 0.0 { (bytes as f64 * weight / all) as i64 } else { 0 }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disk_usage_is_divided_among_shards_by_entry_count_and_size() {
        assert_eq!(spread(1_000, &[(10, None), (30, None), (0, None)]), [250, 750, 0]);
        assert_eq!(spread(900, &[(10, Some(200.0)), (10, Some(100.0))]), [600, 300]);
        assert_eq!(spread(900, &[(10, Some(200.0)), (10, Some(100.0)), (20, None)]), [300, 150, 450]);
        assert_eq!(spread(0, &[(0, None)]), [0]);
        assert_eq!(spread(7, &[]), [0i64; 0]);
    }
}
