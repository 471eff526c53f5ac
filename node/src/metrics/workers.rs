//! Metrics on how far workers and search indexes lag behind the audit log.

use std::fmt;

use hansard_domain::stored_text::ON_DEMAND_BACKUPS;
use hansard_domain::{Cursor, ShardId, read};
use prometheus_client::{
    encoding::{DescriptorEncoder, EncodeMetric},
    metrics::gauge::ConstGauge,
};

use crate::{raft::blocking::blocking, shard::Replica, state::Node};

/// How long a run of `backup create` counts as a schedule: a day, and an hour's margin for a daily timer.
const RECENT_BACKUP_US: i64 = 25 * 3_600 * 1_000_000;

/// Reports how long each worker with pending work has been stalled. Only the leader of the shard that stores a worker's
/// cursor reports the value.
pub(super) fn encode(node: &Node, encoder: &mut DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
    let (name, help) =
        ("node_worker_still_seconds", "How long a worker has had pending entries without making progress");
    let mut descriptor = encoder.encode_descriptor(name, help, None, ConstGauge::new(0i64).metric_type())?;
    let replicas = node.member.replicas();
    for replica in replicas.filter(|replica| replica.id() != ShardId::META && replica.is_leader()) {
        // Blocking is acceptable, because there are only a few cursor rows.
        for (stalled_us, cursor) in blocking(|| stalled_cursors(node, &replica)) {
            let gauge = ConstGauge::new(stalled_us / 1_000_000);
            gauge.encode(descriptor.encode_family(&[("worker", cursor.name), ("shard", cursor.of.to_string())])?)?;
        }
    }
    Ok(())
}

/// Returns the cursors that a replica stores, each with how long its worker has been stalled with work pending. Read
/// errors are ignored because they stop the process anyway.
pub(crate) fn stalled_cursors(node: &Node, keeper: &Replica) -> Vec<(i64, Cursor)> {
    let now_us = node.member.seams.clock.now_us();
    let next_us = |cursor: &Cursor| {
        let followed = node.member.host.replica(cursor.of)?;
        let next = read::leaf(&followed.rows(), cursor.of, cursor.index).ok()??;
        Some(next.header.time_us)
    };
    let cursors = read::cursors(&keeper.rows()).unwrap_or_default().into_iter();
    let report = |cursor: Cursor| match cursor.name == ON_DEMAND_BACKUPS {
        true => recent_backup(now_us, cursor).map(|cursor| (0, cursor)),
        false => Some((stalled_us(now_us, cursor.moved_us, next_us(&cursor)), cursor)),
    };
    cursors.filter_map(report).collect()
}

/// Presents a recent run of `backup create` as a schedule. It never stalls but disappears, since the command may have
/// been run only once.
fn recent_backup(now_us: i64, cursor: Cursor) -> Option<Cursor> {
    let is_recent = cursor.of == ShardId::META && now_us.saturating_sub(cursor.moved_us) < RECENT_BACKUP_US;
    is_recent.then(|| Cursor { name: "backup-on-demand".to_owned(), ..cursor })
}

/// A stall counts only from the arrival of the next entry, since there was no work before it.
fn stalled_us(now_us: i64, moved_us: i64, next_us: Option<i64>) -> i64 {
    next_us.map_or(0, |next_us| now_us.saturating_sub(next_us.max(moved_us)).max(0))
}

/// Reports the indexing lag of each search worker that has connected to this node, including workers that have since
/// disconnected.
pub(super) fn searches(node: &Node, encoder: &mut DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
    let (name, help) =
        ("node_search_behind_seconds", "Upper bound on how far a search index lags behind the audit log");
    let mut descriptor = encoder.encode_descriptor(name, help, None, ConstGauge::new(0i64).metric_type())?;
    for (worker, searched_us) in node.search_workers.searched_us() {
        let behind_us = node.member.seams.clock.now_us().saturating_sub(searched_us).max(0);
        ConstGauge::new(behind_us / 1_000_000).encode(descriptor.encode_family(&[("worker", worker)])?)?;
    }
    Ok(())
}

/// Reports the number of shards that a search through this node would miss. It is 0 if no search worker is
/// connected, because search is optional.
pub(super) fn search_coverage(node: &Node, encoder: &mut DescriptorEncoder<'_>) -> Result<(), fmt::Error> {
    let uncovered = node.member.view().and_then(|view| node.search_workers.uncovered_shards(&view));
    let gauge = ConstGauge::new(i64::try_from(uncovered.unwrap_or(0)).unwrap_or(i64::MAX));
    let (name, help) = ("node_search_uncovered_shards", "Shards that no connected search worker indexes");
    gauge.encode(encoder.encode_descriptor(name, help, None, gauge.metric_type())?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn single_backup_counts_as_a_schedule_for_a_day() {
        let cursor = || Cursor { name: ON_DEMAND_BACKUPS.to_owned(), of: ShardId::META, index: 0, moved_us: 0 };
        let name_at = |hours: i64| recent_backup(hours * 3_600_000_000, cursor()).map(|cursor| cursor.name);
        assert_eq!((name_at(24).as_deref(), name_at(26)), (Some("backup-on-demand"), None));
    }

    #[test]
    fn worker_stall_is_measured_from_first_pending_entry() {
        let (evening, night, morning) = (100, 200, 900);
        assert_eq!(stalled_us(morning, evening, None), 0, "the worker has caught up");
        assert_eq!(stalled_us(morning, evening, Some(morning - 1)), 1, "the first message after a quiet night");
        assert_eq!(stalled_us(morning, evening, Some(night)), morning - night);
        assert_eq!(stalled_us(morning, night, Some(evening)), morning - night, "the worker is processing a backlog");
        assert_eq!(stalled_us(morning, evening, Some(morning + 1)), 0, "the previous leader's clock was ahead");
    }
}
