//! Stands in for `meta` in an office that is cut off from it. The leader of the office's first shard tells the routers
//! there how the office stands, answers their calls for `meta`, and passes on at rejoin what it has deferred.

pub(crate) mod news;
pub(crate) mod rejoin;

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
    shard::{ShardHandle, Standing},
    sync::Mutex,
};

/// What waits for `meta` in the first shard of this node's office, as far as its replica here has applied.
#[derive(Default)]
pub(crate) struct Deferrals {
    waiting: Mutex<Arc<Waiting>>,
    /// Held while a command is tried and proposed, since each is tried after all that wait.
    pub(crate) turn: tokio::sync::Mutex<()>,
    /// Has the routers told without waiting for the next heartbeat.
    pub(crate) changed: Notify,
}

/// The commands that wait, at one moment.
#[derive(Default)]
pub(crate) struct Waiting {
    changed_us: i64,
    /// Oldest first.
    pub(crate) commands: Vec<Deferred>,
    /// The places among them of those that begin sessions.
    pub(crate) sessions: BTreeMap<CredentialId, usize>,
    revoked: Revocations,
}

impl Waiting {
    /// The epoch below which the office has ended a person's sessions.
    pub(crate) fn epoch_of(&self, person: PersonId) -> u64 {
        self.revoked.people.get(&person).map_or(0, |revoked| revoked.epoch)
    }

    /// Whether the office has ended this one credential.
    pub(crate) fn has_ended(&self, id: CredentialId) -> bool {
        self.revoked.tokens.contains(&id.to_string())
    }
}

impl Deferrals {
    /// As it was last read.
    pub(crate) fn waiting(&self) -> Arc<Waiting> {
        self.waiting.lock().clone()
    }

    /// Reads the first shard's rows, if they have changed.
    pub(crate) fn refresh(&self, first: &ShardHandle) -> Result<Arc<Waiting>, StoreError> {
        let (rows, known) = (first.rows(), self.waiting());
        // Read before the rows, so that a change in between is found by the next call.
        let changed_us = deferred::head(&rows)?.changed_us;
        if changed_us == known.changed_us {
            return Ok(known);
        }
        let commands = deferred::all(&rows)?;
        let sessions = commands.iter().enumerate().filter_map(|(at, one)| Some((one.session()?.0, at))).collect();
        let waiting = Arc::new(Waiting { changed_us, sessions, revoked: Revocations::of(&commands), commands });
        *self.waiting.lock() = waiting.clone();
        Ok(waiting)
    }

    /// Forgets all, as this node has no replica of such a shard.
    fn clear(&self) {
        *self.waiting.lock() = Arc::default();
    }
}

/// How an office stands that is alone.
pub(crate) struct LeaseLeft {
    since_us: i64,
    left: Duration,
    /// Until when people may sign in, microseconds UTC.
    pub(crate) sign_in_until_us: i64,
}

/// The first shard of this node's office.
pub(crate) fn first_shard(node: &ClusterMember) -> Option<ShardId> {
    node.view()?.shards_at(&node.local.site).next().map(|place| place.shard)
}

/// That shard, if this node leads it, its record says that the office is alone, and the lease runs.
pub(crate) fn standing_in(node: &ClusterMember) -> Option<(ShardHandle, LeaseLeft)> {
    let first = node.host.get(first_shard(node)?).filter(|first| first.leadership().borrow().serving)?;
    let Some(Standing::Alone { left, .. }) = first.standing() else { return None };
    let since_us = office::state(&first.rows()).ok()?.open_cut()?.since_us;
    let view = node.view()?;
    let set = view.offices.get(&node.local.site)?;
    // Counted back from the lease's end, which no clock that is set can put off.
    let left_us = i64::try_from(left.as_micros()).ok()?;
    let closed_us = i64::try_from(set.alone_s.saturating_sub(set.sign_in_s)).ok()?.saturating_mul(1_000_000);
    let sign_in_until_us = node.seams.clock.now_us().saturating_add(left_us).saturating_sub(closed_us);
    Some((first, LeaseLeft { since_us, left, sign_in_until_us }))
}
