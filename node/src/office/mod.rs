//! Substitutes for `meta` in an isolated office. The leader of the office's first shard reports the office's status to
//! its routers, and handles their calls for `meta`. It defers their changes, and forwards them when `meta` is reachable
//! again.

pub(crate) mod rejoin;
pub(crate) mod updates;

use std::{sync::Arc, time::Duration};

use hansard_domain::{ShardId, meta::deferred::Queue, office};
use hansard_storage::StoreError;
use tokio::sync::Notify;

use crate::{
    member::ClusterMember,
    shard::{LeaseState, ShardHandle},
    sync::Mutex,
};

/// A cache of the deferred `meta` commands in the first shard of this node's office, as applied by the local replica.
#[derive(Default)]
pub(crate) struct Deferrals {
    waiting: Mutex<Arc<Queue>>,
    /// Held during a refresh, so that an older queue never replaces a newer one. Readers do not wait for it.
    refresh_lock: Mutex<()>,
    /// Held while a command is validated and proposed, because each command is validated against all deferred commands
    /// before it.
    pub(crate) propose_lock: tokio::sync::Mutex<()>,
    /// Triggers an update to the routers without waiting for the next heartbeat.
    pub(crate) changed: Notify,
}

impl Deferrals {
    /// Returns the snapshot from the last refresh.
    pub(crate) fn waiting(&self) -> Arc<Queue> {
        self.waiting.lock().clone()
    }

    /// Applies the changes in the first shard's rows to the snapshot, and returns it.
    pub(crate) fn refresh(&self, first: &ShardHandle) -> Result<Arc<Queue>, StoreError> {
        let _turn = self.refresh_lock.lock();
        let (rows, known) = (first.rows(), self.waiting());
        if known.is_current(&rows, first.id())? {
            return Ok(known);
        }
        let waiting = Arc::new(known.update(&rows.view()?, first.id())?);
        *self.waiting.lock() = waiting.clone();
        Ok(waiting)
    }

    /// Empties the cache. Called when this node has no replica of the office's first shard.
    fn clear(&self) {
        *self.waiting.lock() = Arc::default();
    }
}

/// The lease state of an isolated office.
pub(crate) struct LeaseLeft {
    since_us: i64,
    left: Duration,
    /// The time until which users may sign in at the isolated office, in microseconds UTC.
    pub(crate) sign_in_until_us: i64,
}

/// Returns the first shard of this node's office, which stores the commands deferred for `meta`.
pub(crate) fn first_shard(node: &ClusterMember) -> Option<ShardId> {
    node.view()?.shards_at(&node.local.site).next().map(|place| place.shard)
}

/// Returns the office's first shard and lease state if this node currently substitutes for `meta`: it leads that shard,
/// the shard's audit log marks the office as isolated, and the lease has not expired.
pub(crate) fn acting_for_meta(node: &ClusterMember) -> Option<(ShardHandle, LeaseLeft)> {
    let first = node.host.get(first_shard(node)?).filter(|first| first.leadership().borrow().serving)?;
    let Some(LeaseState::Isolated { left, .. }) = first.lease_state() else { return None };
    let since_us = office::state(&first.rows()).ok()?.open_partition()?.since_us;
    let view = node.view()?;
    let settings = view.offices.get(&node.local.site)?;
    // Count back from the end of the lease, which changing the clock cannot postpone.
    let left_us = i64::try_from(left.as_micros()).ok()?;
    let closed_us = i64::try_from(settings.lease_s.saturating_sub(settings.sign_in_s)).ok()?.saturating_mul(1_000_000);
    let sign_in_until_us = node.seams.clock.now_us().saturating_add(left_us).saturating_sub(closed_us);
    Some((first, LeaseLeft { since_us, left, sign_in_until_us }))
}
