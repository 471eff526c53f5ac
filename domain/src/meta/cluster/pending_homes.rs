//! Keeps the shards' homes across a restore. A restored shard starts on one node, where a home would make its acks
//! wait for an off-site replica that does not exist. So its home is pending until the cluster can provide for it.

use super::placement;
use crate::base::ids::ShardId;
use crate::limits::REPLICAS;
use crate::meta::model::encoding::encode;
use crate::meta::model::office::{Home, OfficePlan};
use crate::meta::model::orders::Orders;
use crate::meta::model::placement::{NodeState, ShardPlace};
use crate::meta::view::MetaView;
use crate::stage::Stage;
use crate::store::rows::Table;

/// Records all homes as pending. Also drops former leases, which no node of the new cluster can be using.
pub(super) fn remember(stage: &mut Stage<'_>, view: &mut MetaView) {
    for place in view.shards.clone().into_iter().filter(|place| place.home.is_some()) {
        put(stage, view, place.shard, place.home);
    }
    for (site, office) in &mut view.offices {
        if office.former_lease.take().is_some() {
            stage.put(Table::Office, site.as_bytes(), Some(office.encode()));
        }
    }
}

/// Applies the pending homes that have become feasible, and drops those that operators have superseded.
pub(in crate::meta) fn settle(stage: &mut Stage<'_>, view: &mut MetaView) {
    for (shard, home) in view.pending_homes.clone() {
        let is_open = |place: &&ShardPlace| place.home.is_none() && place.allows_site(&home.site);
        if let Some(place) = view.place(shard).filter(is_open).filter(|_| view.offices.contains_key(&home.site)) {
            if !is_feasible(view, place, &home) {
                continue;
            }
            // Placement orders could keep the shard out of its home.
            let place = ShardPlace { home: Some(home), orders: Orders::default(), ..place.clone() };
            placement::replace(stage, view, place);
        }
        forget(stage, view, shard);
    }
}

/// Whether the office has enough nodes, and the shard has all its voters and an off-site replica.
fn is_feasible(view: &MetaView, place: &ShardPlace, home: &Home) -> bool {
    let active = || view.nodes.values().filter(|node| node.state == NodeState::Active).map(|node| &node.info);
    active().filter(|node| node.site == home.site).count() >= home.form.voters()
        && active().any(|node| node.site != home.site && place.has_replica(node.id))
        && place.voters.len() >= REPLICAS
        && !view.awaits_failover(place.shard)
}

/// Returns the view with all pending homes applied, so that an office's shards are not given to another office.
pub(super) fn as_if_settled(view: &MetaView) -> MetaView {
    let settled = |place| ShardPlace { home: view.intended_home(place).cloned(), ..ShardPlace::clone(place) };
    MetaView { shards: view.shards.iter().map(settled).collect(), ..view.clone() }
}

/// Applies an office's plan to a shard whose pending home is that office. Returns `false` for any other shard.
pub(super) fn revise(
    stage: &mut Stage<'_>,
    view: &mut MetaView,
    ordinal: usize,
    plan: &OfficePlan,
    is_chosen: bool,
) -> bool {
    let (shard, site) = (view.shards[ordinal].shard, plan.site.as_str());
    let is_pending = view.pending_homes.get(&shard).is_some_and(|home| home.site == site);
    if is_pending {
        let stays = is_chosen || view.shards[ordinal].is_confined();
        put(stage, view, shard, stays.then(|| Home { site: site.to_owned(), form: plan.form }));
    }
    is_pending
}

/// Drops a shard's pending home, if it has one.
pub(super) fn forget(stage: &mut Stage<'_>, view: &mut MetaView, shard: ShardId) {
    if view.pending_homes.contains_key(&shard) {
        put(stage, view, shard, None);
    }
}

fn put(stage: &mut Stage<'_>, view: &mut MetaView, shard: ShardId, home: Option<Home>) {
    stage.put(Table::PendingHome, shard.as_bytes(), home.as_ref().map(encode));
    match home {
        Some(home) => view.pending_homes.insert(shard, home),
        None => view.pending_homes.remove(&shard),
    };
}
