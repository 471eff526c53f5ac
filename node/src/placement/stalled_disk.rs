//! Moves leadership away from a node whose disk is stalled (ADR 52).

use futures_util::future::join_all;
use hansard_domain::{NodeId, meta::MetaView};

use crate::{member::ClusterMember, shard::Replica};

/// Transfers all leaderships at once. One by one would take too long: this node cannot store the new terms, so each
/// transfer lasts until its timeout, even though it has succeeded.
pub(super) async fn transfer_all(node: &ClusterMember, view: &MetaView, tries: usize) {
    let is_led = |replica: &Replica| replica.leads().leader == Some(node.local.id) && replica.leads().in_contact;
    let led = node.replicas().filter(is_led).enumerate();
    let transfers: Vec<_> = led
        .filter_map(|(turn, replica)| Some((replica.id(), successor(node, view, &replica, tries + turn)?)))
        .collect();
    join_all(transfers.into_iter().map(|(shard, heir)| async move {
        tracing::info!(%shard, heir, "transferring leadership because the disk is stalled");
        if let Err(error) = node.host.transfer_leader(shard, heir).await {
            tracing::debug!(%shard, heir, %error, "leadership transfer is not confirmed");
        }
    }))
    .await;
}

/// Chooses a shard's next leader, in its home office if possible. Returns `None` unless the voters with faster disks
/// are a majority. The election would otherwise wait for a slow disk, and could leave the shard without a leader.
fn successor(node: &ClusterMember, view: &MetaView, replica: &Replica, turn: usize) -> Option<NodeId> {
    let (mut voters, disk) = (replica.status().voters, node.disk());
    let majority = voters.len() / 2 + 1;
    voters
        .retain(|it| it.id != node.local.id && node.reachable(it.id) && disk.is_slower_than(node.registry.disk(it.id)));
    if voters.len() < majority {
        return None;
    }
    voters.retain(|voter| node.may_lead(voter.id) && replica.may_hand_over(voter.id).is_ok());
    let is_home = |site: &str| view.place(replica.id()).is_some_and(|place| place.is_home(site));
    if voters.iter().any(|voter| is_home(&voter.site)) {
        voters.retain(|voter| is_home(&voter.site));
    }
    voters.get(turn % voters.len().max(1)).map(|voter| voter.id)
}
