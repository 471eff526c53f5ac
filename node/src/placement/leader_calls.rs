//! Finds a shard's leader, here or on another node, and asks it to change or list the shard's members.

use std::{collections::BTreeSet, time::Duration};

use hansard_domain::{NodeId, ShardId, meta::MetaView};
use hansard_proto::{
    cluster::v1::{self as wire, adjust_shard_request::Change},
    convert::bytes,
};
use tokio::time::Instant;
use tonic::{Response, Status};

use super::membership;
use crate::{
    links::DirectoryHub,
    member::{ClusterMember, info_of},
};

/// The timeout for one membership change, which includes a new replica's catch-up. After a timeout the change is
/// requested again, and resumes.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(60);

/// The timeout for a query to a shard's leader, and for finding that leader.
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);

/// The delay between two passes over the voters.
const RETRY_DELAY: Duration = Duration::from_millis(300);

pub(super) fn infos(view: &MetaView, ids: &[NodeId]) -> Result<Vec<wire::NodeInfo>, String> {
    let find = |id: &NodeId| view.nodes.get(id).map(|row| info_of(row).into()).ok_or(format!("unknown node {id}"));
    ids.iter().map(find).collect()
}

enum LeaderRequest {
    Change(Change),
    Members,
}

/// The shard's members (empty unless requested), or as `Err` the presumed leader (0 if unknown).
type LeaderReply = Result<BTreeSet<NodeId>, NodeId>;

/// Changes a shard's members or leader. Searches for the current leader for up to `search`.
pub(super) async fn adjust(
    node: &ClusterMember,
    directory: &DirectoryHub,
    view: &MetaView,
    shard: ShardId,
    change: Change,
    search: Duration,
) -> Result<(), String> {
    call_leader(node, directory, view, shard, LeaderRequest::Change(change), search).await.map(drop)
}

/// Whether a node is in a shard's committed Raft membership.
pub(super) async fn is_member(
    node: &ClusterMember,
    directory: &DirectoryHub,
    view: &MetaView,
    shard: ShardId,
    member: NodeId,
) -> Result<bool, String> {
    let members = call_leader(node, directory, view, shard, LeaderRequest::Members, QUERY_TIMEOUT).await?;
    Ok(members.contains(&member))
}

/// Sends a request to the presumed leader, then to all voters, and follows any leader hint that they return. One
/// hint is followed even after `search` has passed, so that a call without a search time still reaches the leader.
async fn call_leader(
    node: &ClusterMember,
    directory: &DirectoryHub,
    view: &MetaView,
    shard: ShardId,
    leader_request: LeaderRequest,
    search: Duration,
) -> Result<BTreeSet<NodeId>, String> {
    let until = Instant::now() + search;
    let mut hint = directory.leader(shard).map(|(_, leader)| leader);
    let voters = view.place_or_forming(shard).map_or_else(|| known_voters(node, shard), |place| place.voters.clone());
    let mut has_extra_pass = true;
    loop {
        let mut why = String::new();
        for target in hint.take().into_iter().chain(voters.iter().copied()) {
            let response = match target == node.local.id {
                true => call_local(node, shard, &leader_request).await,
                false => call_remote(node, target, shard, &leader_request).await,
            };
            match response {
                Ok(Ok(members)) => return Ok(members),
                Ok(Err(0)) => {}
                Ok(Err(leader)) => {
                    hint = Some(leader);
                    break;
                }
                Err(error) => why = error,
            }
        }
        if Instant::now() < until {
            tokio::time::sleep(RETRY_DELAY).await;
        } else if hint.is_none() || !std::mem::take(&mut has_extra_pass) {
            return Err(format!("no leader of shard {shard} completed the request: {why}"));
        }
    }
}

async fn call_local(
    node: &ClusterMember,
    shard: ShardId,
    leader_request: &LeaderRequest,
) -> Result<LeaderReply, String> {
    match leader_request {
        LeaderRequest::Change(change) => {
            let done = with_timeout(CHANGE_TIMEOUT, membership::adjust(node, shard, change.clone())).await?;
            Ok(done.map_or(Ok(BTreeSet::new()), Err))
        }
        LeaderRequest::Members => with_timeout(QUERY_TIMEOUT, membership::members(node, shard)).await,
    }
}

async fn call_remote(
    node: &ClusterMember,
    target: NodeId,
    shard: ShardId,
    leader_request: &LeaderRequest,
) -> Result<LeaderReply, String> {
    let info = node.lookup(target).ok_or_else(|| format!("unknown node {target}"))?;
    let mut peer = node.peer_clients.client(&info.address).map_err(|error| error.to_string())?;
    let (shard, cluster) = (bytes(shard), node.binding.to_wire());
    let response = match leader_request {
        LeaderRequest::Change(change) => {
            let request = wire::AdjustShardRequest { shard, cluster, change: Some(change.clone()) };
            let response = with_timeout(CHANGE_TIMEOUT, peer.adjust_shard(request)).await.map(Response::into_inner);
            response.map(|response| (response.done, response.leader, Vec::new()))
        }
        LeaderRequest::Members => {
            let response =
                with_timeout(QUERY_TIMEOUT, peer.shard_members(wire::ShardMembersRequest { shard, cluster })).await;
            response.map(Response::into_inner).map(|response| (response.done, response.leader, response.nodes))
        }
    };
    let (done, leader, members) = response.map_err(|why| format!("{info}: {why}"))?;
    Ok(if done { Ok(members.into_iter().collect()) } else { Err(leader) })
}

async fn with_timeout<T>(timeout: Duration, response: impl Future<Output = Result<T, Status>>) -> Result<T, String> {
    let response = tokio::time::timeout(timeout, response).await.map_err(|_| "timed out".to_owned())?;
    response.map_err(|status| status.message().to_owned())
}

fn known_voters(node: &ClusterMember, shard: ShardId) -> Vec<NodeId> {
    let status = node.host.replica(shard).map(|replica| replica.status());
    status.map(|status| status.voters.iter().map(|voter| voter.id).collect()).unwrap_or_default()
}
