//! Tells workers which shards exist, and which nodes hold them.

use hansard_domain::limits::SLOTS;
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use tonic::{Request, Status};

use crate::{error::HandshakeError, rpc::residency, state::Node};

/// Lists the open shards. Every worker calls this at startup and then regularly, and exits if it is refused.
pub(super) fn list(
    node: &Node,
    request: &Request<wire::ListReplicasRequest>,
) -> Result<wire::ListReplicasResponse, Status> {
    let view = node.member.view().filter(|view| view.cluster.is_some()).ok_or(HandshakeError::NotJoined)?;
    if !request.get_ref().supports_added_shards {
        if view.has_added_shards() {
            return Err(Status::failed_precondition(
                "this worker's release does not support added shards, which the cluster has: upgrade the worker",
            ));
        }
        node.older_workers.note_call();
    }
    let leaders = node.routers.directory.leaders();
    let present = view.nodes.keys().filter(|id| !node.member.has_retired(**id));
    // Each added shard has one slot beyond the initial ones, and is listed after the initial shards.
    let first_added = view.places().count().saturating_sub(view.slots.len().saturating_sub(SLOTS));
    let shards = view.places().enumerate().map(|(position, place)| wire::ShardReplicas {
        shard: bytes(place.shard),
        nodes: place.voters.clone(),
        leader: leaders.get(&place.shard).map_or(0, |(_, leader)| *leader),
        rescued_term: view.shard_failovers.get(&place.shard).map_or(0, |rescued| rescued.successor.term),
        observers: place.observers.clone(),
        added: position >= first_added,
        confined: place.confined.clone(),
        withheld: residency::withholds(request.extensions(), place),
    });
    Ok(wire::ListReplicasResponse {
        cluster: node.member.binding.to_wire(),
        nodes: present.filter_map(|id| node.member.lookup(*id)).map(Into::into).collect(),
        shards: shards.collect(),
        near_reads: !view.offices.is_empty(),
    })
}
