//! Transfers leadership to the nodes that the placement prefers, one shard at a time, and only after leaders have been
//! stable for a while. A node whose disk is nearly full or damaged, or whose clock is wrong, transfers every leadership
//! that it can, because the shards that it leads refuse requests.

use std::{collections::BTreeMap, time::Duration};

use hansard_domain::{
    NodeId, ShardId,
    meta::{MetaView, NodeState},
    placement::next_handover,
};

use super::{leaders, stalled_disk};
use crate::{links::DirectoryHub, member::ClusterMember};

pub(crate) const PERIOD: Duration = Duration::from_millis(1_000);

/// The number of rounds without a leader change after which the cluster counts as stable.
const STABLE_ROUNDS: u32 = 5;

/// The pause between two leadership transfers on a node that must not lead.
const EVACUATION_PAUSE: Duration = Duration::from_millis(20);

/// The number of rounds for which the clock must be wrong before the node gives up leadership. When all clocks are set
/// at once, each node sees the others change at a different moment.
const WRONG_CLOCK_ROUNDS: u32 = 2;

pub(crate) async fn run(node: &ClusterMember, directory: &DirectoryHub) {
    let me = node.local.id;
    let mut before = BTreeMap::new();
    let (mut stable, mut tries, mut wrong, mut pause) = (0, 0, 0, PERIOD);
    loop {
        if pause == PERIOD { node.host.tick(PERIOD) } else { tokio::time::sleep(pause) }.await;
        pause = PERIOD;
        wrong = if node.clocks.wrong().is_some() { wrong + 1 } else { 0 };
        let may_lead = |id| node.reachable(id) && node.may_lead(id);
        let Some(view) = node.view().filter(|view| view.cluster.is_some()) else { continue };
        if node.disk().is_stalled {
            stalled_disk::transfer_all(node, &view, tries).await;
            (stable, tries) = (0, tries + 1);
            continue;
        }
        let now: BTreeMap<ShardId, NodeId> =
            leaders(node, directory).into_iter().map(|(shard, (_, leader))| (shard, leader)).collect();
        stable = if now == before { stable + 1 } else { 0 };
        before = now;
        if node.is_full() && is_only_successor(&with_meta_voters(node, &view), &before, me, may_lead) {
            node.disk_pressure.end_recovery();
        }
        let must_evacuate = node.is_full() || node.store.is_damaged() || wrong >= WRONG_CLOCK_ROUNDS;
        if node.is_draining() || !(must_evacuate || stable >= STABLE_ROUNDS) {
            continue;
        }
        let next = match must_evacuate {
            true => {
                // A forming shard cannot open while this node leads it.
                let forming = directory.leaders().into_iter().filter(|(shard, _)| view.forming.contains_key(shard));
                let mut led = before.clone();
                led.extend(forming.map(|(shard, (_, leader))| (shard, leader)));
                next_evacuation(&with_meta_voters(node, &view), &led, me, tries, may_lead)
            }
            // An election waits for the voters' disks, and may not finish if they are slow.
            false if node.disk().report.is_slow => None,
            // Every node computes the same transfer, and only the shard's current leader performs it.
            false => next_handover(&view, &before, may_lead).filter(|(shard, _)| before.get(shard) == Some(&me)),
        };
        let Some((shard, successor)) = next else { continue };
        match node.host.transfer_leader(shard, successor).await {
            Ok(()) => {
                tracing::info!(%shard, heir = successor, leaves = must_evacuate, "transferred leadership");
                pause = if must_evacuate { EVACUATION_PAUSE } else { PERIOD };
            }
            Err(error) => {
                tracing::debug!(%shard, heir = successor, leaves = must_evacuate, %error, "leadership transfer failed")
            }
        }
        (stable, tries) = (0, tries + 1);
    }
}

/// Returns the view with the actual Raft voters of `meta`. A leader whose clock is wrong can change the voters but
/// cannot record the change, and the new voter may be the only node that can take over.
fn with_meta_voters(node: &ClusterMember, view: &MetaView) -> MetaView {
    let mut view = view.clone();
    if let (Some(place), Some(meta)) = (&mut view.meta, node.host.meta()) {
        place.voters = meta.status().voters.iter().map(|voter| voter.id).collect();
    }
    view
}

/// Whether another node leads a shard of this node, and none of that shard's voters may lead. The shard can then
/// refuse messages until this node takes over.
fn is_only_successor(
    view: &MetaView,
    leaders: &BTreeMap<ShardId, NodeId>,
    me: NodeId,
    may_lead: impl Fn(NodeId) -> bool,
) -> bool {
    let mut followed = view.places().filter(|place| leaders.get(&place.shard).is_some_and(|leader| *leader != me));
    followed.any(|place| place.voters.contains(&me) && !place.voters.iter().any(|id| may_lead(*id)))
}

/// Picks the next shard to transfer away from a node that must not lead, and its new leader. The choice rotates with
/// each attempt, because one transfer may keep failing.
fn next_evacuation(
    view: &MetaView,
    leaders: &BTreeMap<ShardId, NodeId>,
    me: NodeId,
    tries: usize,
    may_lead: impl Fn(NodeId) -> bool,
) -> Option<(ShardId, NodeId)> {
    let is_successor = |id: NodeId| {
        let active = view.nodes.get(&id).is_some_and(|node| node.state == NodeState::Active);
        id != me && active && may_lead(id)
    };
    let mut candidates = Vec::new();
    for place in view.places().chain(view.forming.values()).filter(|place| leaders.get(&place.shard) == Some(&me)) {
        candidates.extend(place.voters.iter().filter(|voter| is_successor(**voter)).map(|voter| (place.shard, *voter)));
    }
    candidates.get(tries % candidates.len().max(1)).copied()
}
