//! Stops a replica while its shard's successor is chosen in a forced failover.

use hansard_domain::ShardId;
use hansard_storage::LogPosition;

use super::takeover::last_entry;
use super::{ShardHost, backup_copy};
use crate::raft::blocking::blocking;
use crate::shard::error::HostError;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LogEnd {
    /// The term and index of the last entry.
    pub(crate) last: LogPosition,
    /// The newest term that the replica has seen.
    pub(crate) term: u64,
}

impl ShardHost {
    /// Returns the shards of which this node has a backup copy that is not in use. Returns none while a replica is
    /// being opened or removed, because looking up a removed shard would create it again.
    pub(crate) fn backup_copies(&self) -> Vec<ShardId> {
        let Ok(_guard) = self.changing.try_lock() else { return Vec::new() };
        let store = &self.seams.store;
        let is_copy =
            |shard: &ShardId| store.shard(*shard).is_ok_and(|it| last_entry(&it).is_some_and(backup_copy::ends_at));
        store.shards().into_iter().filter(|shard| self.hosted(*shard).is_none()).filter(is_copy).collect()
    }

    /// Stops the replica of a shard that awaits its successor, and returns the end of its log, or `None` if this node
    /// has no data for the shard. The replica accepts no entries, even after a restart, until `meta` names the
    /// successor.
    ///
    /// # Errors
    /// Fails if this node does not know yet that the shard awaits a successor, or if storage fails.
    pub(crate) async fn fence(&self, shard: ShardId) -> Result<Option<LogEnd>, HostError> {
        let _guard = self.changing.lock().await;
        // Until other nodes have noted this start, the local data may be an outdated copy.
        if self.suspended() || !self.lease().view().awaits_successor(shard) {
            return Err(HostError::Failover { shard, why: "this node has not caught up with meta yet".to_owned() });
        }
        self.close(shard).await;
        let failed = |source| HostError::Store { shard, source };
        // Flush, because only `meta`'s rows keep the replica closed after a restart.
        blocking(|| self.seams.store.flush()).map_err(failed)?;
        if !self.seams.store.shards().contains(&shard) {
            return Ok(None);
        }
        let store = self.seams.store.shard(shard).map_err(failed)?;
        let vote = store.log().vote();
        store.log().barrier().await.map_err(|error| HostError::Failover { shard, why: error.to_string() })?;
        Ok(last_entry(&store).map(|last| LogEnd { last, term: last.0.max(vote.map_or(0, |vote| vote.term)) }))
    }
}
