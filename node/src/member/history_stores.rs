//! Checks that the nodes of a shard's replicas can read its history stores, since each may have to serve it (ADR 67).

use futures_util::future::join_all;
use hansard_domain::archive::store_site;
use hansard_domain::meta::ShardPlace;
use hansard_proto::cluster::v1 as wire;
use tonic::Status;

use super::ClusterMember;
use super::shard_calls::call_peer;

/// What each node must show.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Check<'a> {
    /// Its settings list the stores, if it responds at all.
    SettingsIfReachable,
    Settings,
    /// It can read the object with this name.
    Object(&'a str),
}

/// Fails with a message that names the first node that does not pass the check.
pub(crate) async fn check_replicas(member: &ClusterMember, place: &ShardPlace, check: Check<'_>) -> Result<(), Status> {
    let object = if let Check::Object(name) = check { name.to_owned() } else { String::new() };
    let (cluster, site) = (member.binding.to_wire(), store_site(&place.confined));
    let request = &wire::CheckHistoryStoresRequest { cluster, site, object };
    let problems = place.replicas().map(|node| async move {
        let response = if node == member.local.id {
            Some(check_own(member, request).await)
        } else if member.reachable(node) {
            call_peer(member, node, |mut peer| async move { peer.check_history_stores(request.clone()).await })
                .await
                .ok()
        } else {
            None
        };
        let name = member.lookup(node).map_or_else(|| node.to_string(), |info| info.name);
        match response.map(|response| response.problem) {
            Some(problem) if problem.is_empty() => None,
            Some(problem) => Some(format!("node {name} cannot read archived history: {problem}")),
            None if check == Check::SettingsIfReachable => None,
            None => Some(format!("node {name} or its history store does not respond; start or replace it")),
        }
    });
    match join_all(problems).await.into_iter().flatten().next() {
        Some(problem) => Err(Status::failed_precondition(format!("the shard keeps its own copy, because {problem}"))),
        None => Ok(()),
    }
}

pub(crate) async fn check_own(
    member: &ClusterMember,
    request: &wire::CheckHistoryStoresRequest,
) -> wire::CheckHistoryStoresResponse {
    let problem = match &member.config.history {
        Some(stores) => stores.check(&request.site, &request.object).await.err().map(|error| error.0),
        None => Some("it has no `history_stores` setting; set it on every node".to_owned()),
    };
    wire::CheckHistoryStoresResponse { problem: problem.unwrap_or_default() }
}
