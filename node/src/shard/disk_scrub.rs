//! Removes erased data from this node's disk within a stated time, even in shards that are idle.
//!
//! Rows change at once, but the engine keeps their former values in older files, and the log keeps the commands. So
//! from time to time the engine rewrites those files, and the log starts a new segment, up to which all shards purge
//! it.

use std::sync::Arc;
use std::time::Duration;

use hansard_storage::StoreError;
use tokio::time::{Instant, sleep};

use super::host::ShardHost;
use crate::raft::blocking::blocking;

/// The time between two checks, at most.
const LOOK: Duration = Duration::from_secs(1);
/// Replicas that have left this node are written over in time, and it does not hear what is erased from their shards
/// later. What may still be there of them after a week is made to go, microseconds: that costs a node without a cluster
/// key a rewrite of its whole state.
const LEFT_BEHIND_US: i64 = 7 * 24 * 3_600 * 1_000_000;
/// How long followers get, at most, to take what the log had when it went on in a new segment: who lacks purged entries
/// needs a snapshot.
const FOLLOWERS: Duration = Duration::from_secs(10);

/// The time between two checks, if erased data may stay on the disk for `within`.
pub(crate) fn period(within: Duration) -> Duration {
    LOOK.min(within / 10)
}

impl ShardHost {
    /// Has the disk forget what was erased, each time within so long. Runs until it is aborted.
    pub async fn forget(self: Arc<Self>, within: Duration) {
        let look = period(within);
        // What a former life left has waited already.
        let mut patience = within / 10;
        let mut since = None;
        loop {
            sleep(look).await;
            if let Err(error) = blocking(|| self.expire_left_behind()) {
                tracing::error!(%error, "it is not known what replicas have left behind here");
            }
            if !self.whole_store().has_to_forget() {
                (patience, since) = (within / 2, None);
                continue;
            }
            // What more is erased meanwhile goes with it.
            if since.get_or_insert_with(Instant::now).elapsed() < patience {
                continue;
            }
            match self.forget_now(within / 2, look).await {
                Ok(took) => tracing::info!(?took, "what was erased is on this disk no more"),
                // The store has said so, and ends the process.
                Err(error) => tracing::error!(%error, "the disk does not forget what was erased"),
            }
            (patience, since) = (within / 2, None);
        }
    }

    /// Has what replicas left behind go once its time is over.
    fn expire_left_behind(&self) -> Result<(), StoreError> {
        let (store, Some(now_us)) = (self.whole_store(), self.trusted_us()) else { return Ok(()) };
        match store.left()? {
            Some(0) => store.date_left(now_us),
            Some(since_us) if now_us - since_us > LEFT_BEHIND_US => store.forget_left(),
            _ => Ok(()),
        }
    }

    async fn forget_now(&self, within: Duration, look: Duration) -> Result<Duration, StoreError> {
        let (begun, mut is_late) = (Instant::now(), false);
        let forgetting = blocking(|| self.whole_store().begin_forgetting())?;
        sleep(FOLLOWERS.min(within / 4)).await;
        while !blocking(|| self.whole_store().has_forgotten(&forgetting))? {
            let kept = self.whole_store().log_before(&forgetting);
            for (shard, index) in &kept {
                if let Some(replica) = self.replica(*shard) {
                    replica.give_up(*index).await;
                }
            }
            if begun.elapsed() > within && !std::mem::replace(&mut is_late, true) {
                let log_of = kept.len();
                tracing::warn!(
                    log_of,
                    "what was erased is on this disk longer than it should be: is there room to write files anew?"
                );
            }
            sleep(look).await;
        }
        Ok(begun.elapsed())
    }
}
