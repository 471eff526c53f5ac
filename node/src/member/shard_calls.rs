//! Calls the nodes that host another shard.

use std::time::Duration;

use hansard_domain::NodeId;
use hansard_proto::cluster::v1::peer_service_client::PeerServiceClient;
use tonic::{Status, transport::Channel};

use super::ClusterMember;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(4);

/// Returns the reachable nodes among `nodes`, nearest first: this node, then the nodes at its site, then by round-trip
/// time.
pub(crate) fn nearest_first(member: &ClusterMember, nodes: impl Iterator<Item = NodeId>) -> Vec<NodeId> {
    let mut nodes: Vec<NodeId> = nodes.filter(|node| member.reachable(*node)).collect();
    nodes.sort_by_cached_key(|node| {
        let is_far = member.lookup(*node).is_none_or(|info| info.site != member.config.site);
        (*node != member.local.id, is_far, member.registry.round_trip(*node))
    });
    nodes
}

pub(crate) async fn call_peer<T, F: Future<Output = Result<tonic::Response<T>, Status>>>(
    member: &ClusterMember,
    node: NodeId,
    call: impl FnOnce(PeerServiceClient<Channel>) -> F,
) -> Result<T, Status> {
    let peer = member.lookup(node).and_then(|info| member.peer_clients.client(&info.address).ok());
    let response = tokio::time::timeout(RESPONSE_TIMEOUT, call(peer.ok_or_else(shard_unavailable)?)).await;
    response.map_err(|_| shard_unavailable())?.map(tonic::Response::into_inner)
}

pub(crate) fn shard_unavailable() -> Status {
    Status::unavailable("this node cannot currently serve the room's shard")
}
