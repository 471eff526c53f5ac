//! Sends every linked router the directory (placement, leaders, revocations): first in full, then each change.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use hansard_domain::{
    ShardId,
    meta::{MetaView, deferred::Queue},
};
use hansard_proto::{
    cluster::v1::{Directory, Leader, LinkHello, OfficeNews},
    convert::bytes,
};
use tokio::{sync::Notify, time::Instant};

use super::{Link, Links, Routers};
use crate::{
    member::ClusterMember,
    outbox::{Outbox, directory_updates},
    shard::MetaShard,
    sync::Mutex,
};

/// How long leader changes are batched. They come in bursts when a node dies or moves, but calls wait for them, so the
/// delay is short.
const COALESCE_DELAY: Duration = Duration::from_millis(10);

/// How often the leader of `meta` confirms that the directory is fresh. Routers stop admitting clients after 10 s
/// without a confirmation.
pub(crate) const HEARTBEAT: Duration = Duration::from_millis(500);

/// The timeout for the quorum's confirmation. Together with `HEARTBEAT`, it stays below the one second that `fresh`
/// guarantees.
const CONFIRM_TIMEOUT: Duration = Duration::from_millis(450);

/// The directory (placement, leaders, revocations) as it was last sent, and the router links that receive it.
pub(crate) struct DirectoryHub {
    links: Arc<Links>,
    state: Mutex<State>,
    leader_changed: Notify,
}

#[derive(Default)]
struct State {
    view: Option<Arc<MetaView>>,
    leaders: BTreeMap<ShardId, (u64, u64)>,
}

impl DirectoryHub {
    pub(crate) fn new(links: Arc<Links>) -> Self {
        Self { links, state: Mutex::default(), leader_changed: Notify::new() }
    }

    /// Registers a link and sends it the whole directory. This takes the same lock as updates, so the link misses none.
    /// Returns `None` if there are too many links.
    pub(crate) fn open(&self, hello: &LinkHello, outbox: Arc<Outbox>) -> Option<Arc<Link>> {
        let state = self.state.lock();
        let link = self.links.open(hello, outbox)?;
        let update = state.view.as_deref().map(directory_updates::all).unwrap_or_default();
        let update = Directory { leaders: wire_leaders(&state.leaders), ..update };
        link.outbox.directory_at(&state.view.clone().unwrap_or_default(), update);
        if !hello.requests_revocations {
            link.outbox.send_revocations_after(0);
        }
        self.broadcast(&self.links.addresses());
        Some(link)
    }

    /// Unregisters a link, and sends the remaining routers the new list of router addresses.
    pub(crate) fn close(&self, link: &Link) {
        let _state = self.state.lock();
        self.links.close(link);
        self.broadcast(&self.links.addresses());
    }

    /// Records a shard's leader as this node sees it.
    pub(crate) fn set_leader(&self, shard: ShardId, term: u64, leader: Option<u64>) {
        let mut state = self.state.lock();
        let before = state.leaders.get(&shard).copied();
        let now = match leader {
            Some(leader) if before.is_none_or(|(known, _)| term >= known) => Some((term, leader)),
            Some(_) => before,
            None => None,
        };
        if now == before {
            return;
        }
        match now {
            Some(now) => state.leaders.insert(shard, now),
            None => state.leaders.remove(&shard),
        };
        drop(state);
        self.leader_changed.notify_one();
    }

    /// Returns a shard's term and leader, as far as this node knows.
    pub(crate) fn leader(&self, shard: ShardId) -> Option<(u64, u64)> {
        self.state.lock().leaders.get(&shard).copied()
    }

    /// Returns the term and leader of each shard that has a replica on this node.
    pub(crate) fn leaders(&self) -> BTreeMap<ShardId, (u64, u64)> {
        self.state.lock().leaders.clone()
    }

    /// Sends routers the changes in a new state of `meta` immediately.
    fn applied(&self, view: Arc<MetaView>) {
        let mut state = self.state.lock();
        let before = state.view.replace(view.clone());
        if let Some(update) = directory_updates::since(before.as_deref(), &view) {
            self.broadcast_at(&view, &update);
        }
    }

    fn broadcast_leaders(&self) {
        let state = self.state.lock();
        self.broadcast(&Directory { leaders: wire_leaders(&state.leaders), ..Directory::default() });
    }

    fn broadcast_fresh(&self, view: Arc<MetaView>) {
        // Send the confirmed state before the notice that it is fresh.
        self.applied(view.clone());
        self.broadcast_at(&view, &Directory { revision: view.revision, fresh: true, ..Directory::default() });
    }

    /// Sends the office's status to the routers of this node's site, with the changes to the revocations in the queue
    /// of the office's first shard. Both are sent after all revocations from `meta`.
    pub(crate) fn send_office_status(
        &self,
        node: &ClusterMember,
        update: Option<OfficeNews>,
        shard: ShardId,
        queue: &Arc<Queue>,
    ) {
        let Some(view) = node.view() else { return };
        self.applied(view);
        let _state = self.state.lock();
        for link in self.links.all().into_iter().filter(|link| link.site == node.local.site) {
            link.outbox.office(update.clone(), shard, queue, link.accepts_office_changes);
        }
    }

    fn broadcast_at(&self, view: &Arc<MetaView>, update: &Directory) {
        for link in self.links.all() {
            link.outbox.directory_at(view, update.clone());
        }
    }

    fn broadcast(&self, update: &Directory) {
        for link in self.links.all() {
            link.outbox.directory(update.clone());
        }
    }
}

fn wire_leaders(leaders: &BTreeMap<ShardId, (u64, u64)>) -> Vec<Leader> {
    let wire =
        |(shard, (term, node)): (&ShardId, &(u64, u64))| Leader { shard: bytes(*shard), term: *term, node: *node };
    leaders.iter().map(wire).collect()
}

/// Sends leader changes to routers in batches. Runs until it is aborted.
pub(crate) async fn broadcast_leaders(directory: &DirectoryHub) {
    loop {
        directory.leader_changed.notified().await;
        tokio::time::sleep(COALESCE_DELAY).await;
        directory.broadcast_leaders();
    }
}

/// Sends routers the changes that `meta` applies, and freshness heartbeats while this node leads `meta`. Runs until it
/// is aborted.
#[expect(clippy::disallowed_methods, reason = "ends with one confirmation")]
pub(crate) async fn broadcast_meta(node: &ClusterMember, routers: &Arc<Routers>) {
    let mut hosted = node.host.changed();
    let meta = loop {
        if let Some(meta) = node.host.meta() {
            break meta;
        }
        if hosted.changed().await.is_err() {
            return;
        }
    };
    let mut view = meta.view();
    let mut next = Instant::now();
    loop {
        let now = view.borrow_and_update().clone();
        routers.directory.applied(now);
        tokio::select! {
            changed = view.changed() => {
                if changed.is_err() {
                    return;
                }
            }
            () = tokio::time::sleep_until(next) => {
                next = node.peers.ticks.after(Instant::now(), HEARTBEAT);
                if meta.leadership().borrow().serving && !node.is_draining() {
                    tokio::spawn(confirm(routers.clone(), meta.clone()));
                }
            }
        }
    }
}

async fn confirm(routers: Arc<Routers>, meta: MetaShard) {
    if let Ok(Ok(())) = tokio::time::timeout(CONFIRM_TIMEOUT, meta.read_index()).await {
        let view = meta.view().borrow().clone();
        routers.directory.broadcast_fresh(view);
    }
}
