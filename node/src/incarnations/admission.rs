//! Admits a replica that was offline while its shard's voters changed.
//!
//! The replica's log lists the former voters, a majority of which may be permanently gone. The replica learns the
//! current voters only from a leader, but electing a leader may need its vote. Admission therefore also uses other
//! nodes' knowledge of the voters.

use bytes::Bytes;
use hansard_domain::ShardId;
use hansard_proto::cluster::v1 as wire;

use crate::member::ClusterMember;

/// Returns this node's replicas that are not admitted yet.
pub(super) async fn waiting(node: &ClusterMember) -> Vec<wire::WaitingReplica> {
    let mut waiting = Vec::new();
    for replica in node.replicas() {
        if !replica.admission().is_admitted() {
            let shard = Bytes::copy_from_slice(replica.id().as_bytes());
            waiting.push(wire::WaitingReplica { shard, membership_index: replica.membership_index().await });
        }
    }
    waiting
}

/// Returns the shards in `waiting` that another node may admit. A shard qualifies if the local log has a newer
/// membership, and a majority of its voters has recorded that node's incarnation.
pub(super) async fn admitted_by_later_voters(
    node: &ClusterMember,
    waiting: Vec<wire::WaitingReplica>,
    has_recorded: impl Fn(u64) -> bool + Sync,
) -> Vec<Bytes> {
    let mut admitted = Vec::new();
    for wire::WaitingReplica { shard, membership_index } in waiting {
        let Some(replica) = ShardId::from_slice(&shard).ok().and_then(|shard| node.host.replica(shard)) else {
            continue;
        };
        if replica.membership_index().await > membership_index && replica.is_majority(&has_recorded).await == Some(true)
        {
            admitted.push(shard);
        }
    }
    admitted
}

/// Whether a shard's current voters have recorded this node's incarnation. It suffices if the shard's leader has, since
/// a majority elected it without this node, or if a majority of the voters listed in `meta` has.
pub(super) fn is_current(node: &ClusterMember, shard: ShardId, has_recorded: impl Fn(u64) -> bool) -> bool {
    let Some(view) = node.view() else { return false };
    let leads = |id: &u64| node.registry.leads(*id).iter().any(|(led, _)| *led == shard);
    let led = view.nodes.keys().any(|id| *id != node.local.id && has_recorded(*id) && leads(id));
    let placed = view
        .place(shard)
        .is_some_and(|place| place.voters.iter().filter(|id| has_recorded(**id)).count() > place.voters.len() / 2);
    led || placed
}
