//! Substitutes for `meta` in an isolated office. The leader of the office's first shard reports the office's status to
//! its routers, and handles their calls for `meta`. It defers their changes, and forwards them when `meta` is reachable
//! again.

pub(crate) mod rejoin;
pub(crate) mod updates;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use hansard_domain::{
    CredentialId, PersonId, ShardId,
    meta::deferred::{self, Deferred, Revocations},
    office,
};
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
    waiting: Mutex<Arc<DeferredCommands>>,
    /// Held while a command is validated and proposed, because each command is validated against all deferred commands
    /// before it.
    pub(crate) propose_lock: tokio::sync::Mutex<()>,
    /// Triggers an update to the routers without waiting for the next heartbeat.
    pub(crate) changed: Notify,
}

#[derive(Default)]
pub(crate) struct DeferredCommands {
    changed_us: i64,
    /// The commands, oldest first.
    pub(crate) commands: Vec<Deferred>,
    /// The index in `commands` of the command that starts each session.
    pub(crate) sessions: BTreeMap<CredentialId, usize>,
    revoked: Revocations,
}

impl DeferredCommands {
    /// Returns the epoch below which the office has revoked a user's sessions.
    pub(crate) fn epoch_of(&self, person: PersonId) -> u64 {
        self.revoked.people.get(&person).map_or(0, |revoked| revoked.epoch)
    }

    pub(crate) fn is_revoked(&self, id: CredentialId) -> bool {
        self.revoked.tokens.contains(&id.to_string())
    }
}

impl Deferrals {
    /// Returns the snapshot from the last refresh.
    pub(crate) fn waiting(&self) -> Arc<DeferredCommands> {
        self.waiting.lock().clone()
    }

    /// Reloads the snapshot from the first shard's rows if they have changed, and returns it.
    pub(crate) fn refresh(&self, first: &ShardHandle) -> Result<Arc<DeferredCommands>, StoreError> {
        let (rows, known) = (first.rows(), self.waiting());
        // Read the change time before the commands, so that the next call detects a change in between.
        let changed_us = deferred::head(&rows)?.changed_us;
        if changed_us == known.changed_us {
            return Ok(known);
        }
        let commands = deferred::all(&rows)?;
        let sessions = commands.iter().enumerate().filter_map(|(at, one)| Some((one.session()?.0, at))).collect();
        let waiting =
            Arc::new(DeferredCommands { changed_us, sessions, revoked: Revocations::of(&commands), commands });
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
