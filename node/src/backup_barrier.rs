//! Pauses all shards that this node leads at once, so that a backup captures them at a single moment.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use hansard_domain::ShardId;
use tokio::sync::OwnedRwLockWriteGuard;
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::{member::ClusterMember, raft::RecordHead, shard::Replica, sync::Mutex};

/// The maximum length of a pause, even if the caller disappears. It allows for two round trips between distant offices,
/// and a commit.
const MAX_PAUSE: Duration = Duration::from_secs(1);

/// The cooldown after a pause, as a multiple of the pause's length. It prevents repeated pauses from stalling the
/// cluster.
const COOLDOWN_FACTOR: u32 = 3;

/// Allows one pause at a time, and enforces a cooldown between pauses.
#[derive(Default)]
pub(crate) struct BackupBarrier(Mutex<State>);

#[derive(Default)]
struct State {
    holding: Option<Pause>,
    /// The end of the cooldown, before which no pause may start.
    not_before: Option<Instant>,
}

struct Pause {
    id: u64,
    since: Instant,
    shards: Vec<PausedShard>,
}

/// A shard that is paused until this is dropped.
struct PausedShard {
    replica: Replica,
    term: u64,
    _gate: OwnedRwLockWriteGuard<()>,
}

pub(crate) struct ShardPosition {
    pub(crate) shard: ShardId,
    pub(crate) term: u64,
    pub(crate) index: u64,
    pub(crate) record: RecordHead,
}

impl BackupBarrier {
    /// Pauses all open shards that this node leads, except `skipped`. Pass the same `id` to `release` to resume them.
    ///
    /// # Errors
    /// Returns the reason why the shards cannot be paused. The caller may retry.
    #[expect(clippy::disallowed_methods, reason = "ends at its deadline")]
    pub(crate) async fn hold(
        self: &Arc<Self>,
        node: &ClusterMember,
        id: u64,
        skipped: &BTreeSet<ShardId>,
    ) -> Result<Vec<ShardPosition>, String> {
        let since = Instant::now();
        let until = since + MAX_PAUSE;
        {
            let mut state = self.0.lock();
            if state.not_before.is_some_and(|at| at > since) {
                return Err("the shards were paused too recently".to_owned());
            }
            // Waiting for a shard already delays its writes, so set the cooldown now in case the call is cancelled.
            state.not_before = Some(until + MAX_PAUSE * COOLDOWN_FACTOR);
        }
        // Shards that are still forming hold no rooms, and may never get a quorum.
        let open: BTreeSet<ShardId> =
            node.view().iter().flat_map(|view| view.places()).map(|place| place.shard).collect();
        let led = node.replicas().filter(|replica| open.contains(&replica.id()) && !skipped.contains(&replica.id()));
        let led = led.filter(|replica| replica.leadership().borrow().serving);
        let held = timeout_at(until, try_join_all(led.map(hold))).await;
        let held = held.unwrap_or_else(|_| Err("timed out waiting for in-flight writes".to_owned()));
        let shards = held.inspect_err(|_| self.0.lock().start_cooldown(since))?;
        let positions = shards.iter().map(|held| {
            let (term, index) = *held.replica.progress().applied().borrow();
            ShardPosition { shard: held.replica.id(), term, index, record: held.replica.progress().record() }
        });
        let positions = positions.collect();
        self.0.lock().holding = Some(Pause { id, since, shards });
        tokio::spawn(expire_pause(Arc::downgrade(self), id, until));
        Ok(positions)
    }

    /// Resumes the shards. Returns whether they stayed paused until now, with no other node leading them meanwhile.
    pub(crate) async fn release(&self, id: u64) -> bool {
        let Some(shards) = self.end_pause(id) else { return false };
        // If a quorum still confirms this term, no leader of a later term can have existed during the pause.
        let led = shards.into_iter().map(|(replica, term)| async move {
            let confirmed = replica.read_index().await.is_ok();
            let leads = *replica.leadership().borrow();
            confirmed && leads.serving && leads.term == term
        });
        join_all(led).await.into_iter().all(|led| led)
    }

    /// Ends the pause with this id and returns its shards with their terms, or `None` if they have already resumed.
    fn end_pause(&self, id: u64) -> Option<Vec<(Replica, u64)>> {
        let mut state = self.0.lock();
        let holding = state.holding.take_if(|holding| holding.id == id)?;
        state.start_cooldown(holding.since);
        Some(holding.shards.into_iter().map(|held| (held.replica, held.term)).collect())
    }
}

impl State {
    fn start_cooldown(&mut self, since: Instant) {
        let now = Instant::now();
        self.not_before = Some(now + (now - since) * COOLDOWN_FACTOR);
    }
}

/// Fails if the cluster has offices and this node cannot reach a quorum of some shard. Without this check, every backup
/// attempt during a network partition would pause the reachable shards while it waits for the others.
pub(crate) fn check_offices(node: &ClusterMember) -> Result<(), String> {
    let Some(view) = node.view().filter(|view| !view.offices.is_empty()) else { return Ok(()) };
    let mut sites = BTreeSet::new();
    for place in view.places() {
        let lost: Vec<_> = place.voters.iter().filter(|voter| !node.reachable(**voter)).collect();
        if lost.len() * 2 >= place.voters.len() {
            sites.extend(lost.into_iter().filter_map(|voter| view.nodes.get(voter)).map(|lost| &*lost.info.site));
        }
    }
    if sites.is_empty() {
        return Ok(());
    }
    let (here, sites) = (&node.local.site, Vec::from_iter(sites).join(", "));
    Err(format!(
        "a consistent backup needs all shards, but {here} cannot reach the shards in {sites}: see docs/operate/offices/partitions.md"
    ))
}

async fn hold(replica: Replica) -> Result<PausedShard, String> {
    let term = replica.leadership().borrow().term;
    let gate = replica.quiesce().await;
    // The read index confirms that this node is still the leader and has applied every committed entry.
    replica.read_index().await.map_err(|error| error.to_string())?;
    Ok(PausedShard { replica, term, _gate: gate })
}

async fn expire_pause(barrier: Weak<BackupBarrier>, id: u64, at: Instant) {
    sleep_until(at).await;
    if let Some(barrier) = barrier.upgrade()
        && barrier.end_pause(id).is_some()
    {
        tracing::warn!("backup barrier was not released in time; resuming writes");
    }
}
