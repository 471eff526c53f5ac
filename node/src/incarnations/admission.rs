//! Admits a replica that was away while its shard's voters changed.
//!
//! Its log names the voters of before, of whom a majority may be gone for good. It learns those of now only from a
//! leader, and a leader may need its vote. So what other nodes know of the voters counts as well.

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_proto::cluster::v1 as wire;

use crate::member::ClusterMember;

/// This node's replicas that are not admitted yet.
pub(super) async fn waiting(node: &ClusterMember) -> Vec<wire::WaitingReplica> {
    let mut waiting = Vec::new();
    for replica in node.host.shards().into_iter().filter_map(|shard| node.host.replica(shard)) {
        if !replica.admission().is_admitted() {
            let shard = Bytes::copy_from_slice(replica.id().as_bytes());
            waiting.push(wire::WaitingReplica { shard, membership_index: replica.membership_index().await });
        }
    }
    waiting
}

/// Returns those of another node's waiting shards whose voters have changed since, according to the local log, and
/// where a majority of the new voters has recorded that node's incarnation.
pub(super) async fn admitted_by_later_voters(
    node: &ClusterMember,
    waiting: Vec<wire::WaitingReplica>,
    has_noted: impl Fn(u64) -> bool + Sync,
) -> Vec<Bytes> {
    let mut admitted = Vec::new();
    for wire::WaitingReplica { shard, membership_index } in waiting {
        let Some(replica) = ShardId::from_slice(&shard).ok().and_then(|shard| node.host.replica(shard)) else {
            continue;
        };
        if replica.membership_index().await > membership_index && replica.is_majority(&has_noted).await == Some(true) {
            admitted.push(shard);
        }
    }
    admitted
}

/// Whether a shard's current voters have recorded this node's incarnation: either its leader, elected by a majority
/// without this node, or a majority of the voters that meta lists.
pub(super) fn is_current(node: &ClusterMember, shard: ShardId, has_noted: impl Fn(u64) -> bool) -> bool {
    let Some(view) = node.view() else { return false };
    let leads = |id: &u64| node.registry.leads(*id).iter().any(|(led, _)| *led == shard);
    let led = view.nodes.keys().any(|id| *id != node.local.id && has_noted(*id) && leads(id));
    let placed = view
        .place(shard)
        .is_some_and(|place| place.voters.iter().filter(|id| has_noted(**id)).count() > place.voters.len() / 2);
    led || placed
}
