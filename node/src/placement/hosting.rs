//! Opens and removes replicas to match the placement in `meta`, and forwards their leader changes to the routers.

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
    time::Duration,
};

use hansard_domain::{
    ShardId,
    meta::{MetaView, ShardPlace},
};
use hansard_failpoint::{self as failpoint, Point};
use tokio::{sync::watch, task::JoinHandle, time::Instant};

use super::{leader_calls, steps::FIRST_EPOCH};
use crate::{
    counters::Counters,
    links::Routers,
    member::{ClusterMember, info_of},
    shard::{Replica, ShardHost},
    sync::Mutex,
};

/// The interval between comparisons of the placement with the open replicas. A change to either also triggers a
/// comparison.
pub(crate) const PERIOD: Duration = Duration::from_secs(2);

/// When each replica was last requested by a node that is moving it here.
pub(crate) struct Hosting {
    /// How long to keep a requested replica that the placement does not list.
    keep: Duration,
    started: Instant,
    requested_at: Mutex<HashMap<ShardId, Instant>>,
}

impl Hosting {
    pub(crate) fn new(keep: Duration) -> Self {
        Self { keep, started: Instant::now(), requested_at: Mutex::default() }
    }

    /// Records that another node has requested a replica of this shard on this node.
    pub(crate) fn record_request(&self, shard: ShardId) {
        self.requested_at.lock().insert(shard, Instant::now());
    }

    /// Forgets the request for a removed replica. A request that arrived meanwhile is kept, so its new replica stays.
    fn forget(&self, shard: ShardId) {
        self.requested_at.lock().retain(|other, requested_at| *other != shard || requested_at.elapsed() <= self.keep);
    }

    fn may_remove(&self, shard: ShardId) -> bool {
        let requested_at = self.requested_at.lock().get(&shard).copied().unwrap_or(self.started);
        requested_at.elapsed() > self.keep
    }
}

/// Keeps the hosted replicas in line with the placement, until the task is aborted.
pub(crate) async fn run(node: &ClusterMember, hosting: &Hosting, routers: &Arc<Routers>, counters: &Counters) {
    let mut watchers: HashMap<ShardId, JoinHandle<()>> = HashMap::new();
    let mut hosted = node.host.changed();
    let mut views: Option<watch::Receiver<Arc<MetaView>>> = None;
    loop {
        if views.is_none() {
            views = node.host.meta().map(|meta| meta.view());
        }
        let view = views.as_mut().map(|views| views.borrow_and_update().clone());
        if let Some(view) = view {
            reconcile(node, hosting, routers, &view).await;
        }
        watch_leaders(&node.host, routers, counters, &mut watchers);
        let changed = async {
            match &mut views {
                Some(views) => views.changed().await.is_ok(),
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            alive = changed => if !alive {
                // The replica of `meta` has stopped. Until it is reopened, there are no updates to wait for.
                views = None;
                tokio::time::sleep(PERIOD).await;
            },
            _ = hosted.changed() => {}
            () = tokio::time::sleep(PERIOD) => {}
        }
    }
}

async fn reconcile(node: &ClusterMember, hosting: &Hosting, routers: &Routers, view: &MetaView) {
    node.host.set_cluster_size(view.nodes.len());
    for (id, row) in &view.nodes {
        node.peers.update(node.lookup(*id).unwrap_or_else(|| info_of(row)));
    }
    for place in view.shards.iter().chain(view.forming.values()) {
        let shard = place.shard;
        if !place.has_replica(node.local.id) {
            continue;
        }
        if view.awaits_successor(shard) {
            continue;
        }
        match node.host.start(shard).await {
            Ok(replica) => bootstrap_group(node, view, place, &replica).await,
            Err(error) => tracing::error!(%shard, %error, "failed to open replica"),
        }
    }
    let open: BTreeSet<ShardId> = node.host.shards().into_iter().filter(|shard| *shard != ShardId::META).collect();
    for shard in open {
        let placed = view.place_or_forming(shard).is_some_and(|place| place.has_replica(node.local.id));
        if !placed && view.is_abandoned(shard) {
            remove_abandoned(node, routers, shard).await;
        } else if !placed && view.cluster.is_some() && hosting.may_remove(shard) {
            remove(node, hosting, routers, view, shard).await;
        }
    }
    for shard in node.host.backup_copies().into_iter().filter(|shard| !view.awaits_failover(*shard)) {
        remove_unused_copy(node, routers, view, shard).await;
    }
}

/// Removes a copy from a backup if its shard has a leader again. The copy would miss all later erasures.
async fn remove_unused_copy(node: &ClusterMember, routers: &Routers, view: &MetaView, shard: ShardId) {
    if leader_calls::is_member(node, &routers.directory, view, shard, node.local.id).await.is_err() {
        return;
    }
    // The copy may have been offered or chosen as the successor in the meantime.
    let is_placed = |view: &MetaView| view.place(shard).is_some_and(|place| place.has_replica(node.local.id));
    if node.view().is_none_or(|now| now.awaits_failover(shard) || is_placed(&now)) {
        return;
    }
    match node.host.remove(shard).await {
        Ok(()) => tracing::warn!(%shard, "removed a copy from a backup, because its shard is running"),
        Err(error) => tracing::warn!(%shard, %error, "failed to remove an unused copy from a backup; retrying"),
    }
}

/// Bootstraps the Raft group of a forming shard, or of an initial shard that was never moved, on its first voter only.
/// From the second epoch on the group has its own replicated membership and is never bootstrapped again.
async fn bootstrap_group(node: &ClusterMember, view: &MetaView, place: &ShardPlace, replica: &Replica) {
    let shard = place.shard;
    if place.epoch != FIRST_EPOCH || place.voters.first() != Some(&node.local.id) || !replica.status().voters.is_empty()
    {
        return;
    }
    let voters = place.voters.iter().filter_map(|id| view.nodes.get(id).map(info_of)).collect();
    match replica.initialize(voters).await {
        Ok(()) => {
            failpoint::pass(Point::ShardBegan);
            tracing::info!(%shard, "initialised shard");
        }
        Err(error) => tracing::warn!(%shard, %error, "failed to initialise shard; retrying"),
    }
}

/// Removes the replica of a forming shard that was placed again under a new id. Its group never had rooms, and may have
/// no leader to consult.
async fn remove_abandoned(node: &ClusterMember, routers: &Routers, shard: ShardId) {
    match node.host.remove(shard).await {
        Ok(()) => tracing::info!(%shard, "removed a replica of a shard that never opened"),
        Err(error) => tracing::warn!(%shard, %error, "failed to remove a replica of a shard that never opened"),
    }
    routers.directory.set_leader(shard, 0, None);
    routers.fanout.remove_shard(shard);
}

/// Removes a replica that has moved away. Checks with the shard's leader first, because a Raft group relies on each of
/// its voters regardless of the placement.
async fn remove(node: &ClusterMember, hosting: &Hosting, routers: &Routers, view: &MetaView, shard: ShardId) {
    match leader_calls::is_member(node, &routers.directory, view, shard, node.local.id).await {
        Ok(false) if hosting.may_remove(shard) => {}
        Ok(_) => return,
        Err(why) => {
            return tracing::debug!(%shard, why, "keeping a moved replica until its shard is reachable");
        }
    }
    // The replica may have been requested again in the meantime.
    match node.host.remove_unless(shard, || !hosting.may_remove(shard)).await {
        Ok(true) => tracing::info!(%shard, "removed a replica that moved to another node"),
        Ok(false) => return,
        Err(error) => tracing::warn!(%shard, %error, "failed to remove a moved replica; retrying"),
    }
    routers.fanout.remove_shard(shard);
    hosting.forget(shard);
}

#[expect(clippy::disallowed_methods, reason = "ends with the replica")]
fn watch_leaders(
    host: &ShardHost,
    routers: &Arc<Routers>,
    counters: &Counters,
    watchers: &mut HashMap<ShardId, JoinHandle<()>>,
) {
    watchers.retain(|_, watcher| !watcher.is_finished());
    for shard in host.shards() {
        if let Some(replica) = host.replica(shard) {
            watchers.entry(shard).or_insert_with(|| tokio::spawn(watch(routers.clone(), counters.clone(), replica)));
        }
    }
}

/// Publishes a replica's leader changes until the replica stops.
async fn watch(routers: Arc<Routers>, counters: Counters, replica: Replica) {
    let shard = replica.id();
    let mut leadership = replica.leadership();
    let mut term = leadership.borrow().term;
    loop {
        let now = *leadership.borrow_and_update();
        counters.terms_begun(now.term.saturating_sub(term));
        term = now.term;
        tracing::debug!(%shard, term = now.term, leader = now.leader, serving = now.serving, "leadership");
        routers.fanout.set_serving(shard, now.serving, now.leader);
        routers.directory.set_leader(shard, now.term, now.leader.filter(|_| now.in_contact));
        if leadership.changed().await.is_err() {
            break;
        }
    }
    routers.fanout.set_serving(shard, false, None);
}
