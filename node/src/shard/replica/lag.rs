//! Apply, snapshot and replication lag of a replica, in entries, for monitoring.

use std::collections::BTreeMap;

use openraft::RaftMetrics;
use openraft::async_runtime::watch::WatchReceiver;

use crate::raft::CATCH_UP_LAG;
use crate::raft::types::{Group, LogId, Types};

/// A replica's lags, in entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lag {
    /// Entries that this replica knows to be committed, but has not applied yet.
    pub apply: u64,
    /// Applied entries that no snapshot covers yet, and that a restart would replay.
    pub snapshot: u64,
    /// Entries in the log that the slowest follower is not known to have. `None` if this replica is not the leader.
    pub replication: Option<u64>,
}

/// Returns the index of the last entry in the group's log, or 0 if there is none.
pub(in crate::shard) fn last_index(group: &Group) -> u64 {
    index(group.data_metrics().borrow_watched().last_log.as_ref())
}

/// Returns the lags of a replica that has applied its log up to `applied`.
pub(in crate::shard) fn of(group: &Group, applied: u64) -> Lag {
    let me = group.node_id();
    let data = group.data_metrics();
    let data = data.borrow_watched();
    let last = index(data.last_log.as_ref());
    let behind = |matched: &Option<LogId>| last.saturating_sub(index(matched.as_ref()));
    let worst = |followers: &BTreeMap<u64, Option<LogId>>| {
        followers.iter().filter(|(node, _)| *node != me).map(|(_, matched)| behind(matched)).max().unwrap_or(0)
    };
    Lag {
        apply: index(data.cluster_committed.as_ref()).saturating_sub(applied),
        snapshot: applied.saturating_sub(index(data.snapshot.as_ref())),
        replication: data.replication.as_ref().map(worst),
    }
}

/// Whether a follower has nearly the whole log. A follower that has never responded is not close, however short the log
/// is. True if this replica no longer leads, so that waiting ends.
pub(super) fn is_close(now: &RaftMetrics<Types>, follower: u64) -> bool {
    let last = now.last_log_index.unwrap_or(0);
    let close = |matched: &LogId| last <= matched.index + CATCH_UP_LAG;
    now.replication
        .as_ref()
        .is_none_or(|followers| followers.get(&follower).and_then(Option::as_ref).is_some_and(close))
}

/// How many log entries a follower is not known to have: `u64::MAX` if it has never responded, and `None` if this
/// replica is not the leader.
pub(in crate::shard) fn missing(group: &Group, follower: u64) -> Option<u64> {
    let data = group.data_metrics();
    let data = data.borrow_watched();
    let matched = data.replication.as_ref()?.get(&follower).and_then(Option::as_ref);
    let last = index(data.last_log.as_ref());
    Some(matched.map_or(u64::MAX, |matched| last.saturating_sub(matched.index)))
}

/// Whether a replica's apply lags the commit index by more than `entries`, or the commit index is unknown.
pub(in crate::shard) fn is_behind(group: &Group, applied: u64, entries: u64) -> bool {
    let data = group.data_metrics();
    let committed = data.borrow_watched().cluster_committed.as_ref().map(|at| at.index);
    committed.is_none_or(|committed| applied + entries < committed)
}

fn index(at: Option<&LogId>) -> u64 {
    at.map_or(0, |at| at.index)
}
