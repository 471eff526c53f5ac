//! Adds and changes shards, and gives other calls a current count of the shards.

use std::collections::BTreeSet;

use hansard_domain::Refusal;
use hansard_domain::meta::identity::AccountAction;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::operate::Command;
use hansard_proto::cluster::v1::{AddShards, ReadStatus, SetShardWeight, Status};
use hansard_proto::convert::{layout, shards};
use hansard_proto::{fields, status, v1};
use hansard_router_base::limits::STATUS_CONFIRM;
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, is_office_isolated, unavailable};
use tonic::Code;

use super::cluster::{operate, shard};
use super::{Cx, Serve};

/// The maximum number of older routers and workers that a refusal names.
const MAX_NAMED_PEERS: usize = 8;

impl Serve for v1::AddShardsRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        fields::request(&self.request_id)?;
        let command = AddShards { count: self.count, office: self.office, confined: self.confined };
        shards::addition(&command).map_err(|error| Fault::Router(error.into()))?;
        // A worker calls only one node, so ask all of them.
        let read = Call::ReadStatus(ReadStatus::default());
        let outcomes = cx.edge.upstream.call_all(Some(cx.who), read, STATUS_CONFIRM).await;
        let views = outcomes.into_iter().filter_map(|outcome| match outcome {
            Outcome::StatusView(view) => Some(view),
            _ => None,
        });
        refuse_older_peers(&views.collect::<Vec<_>>())?;
        change_shards(cx, &self.request_id, Command::AddShards(command)).await?;
        Ok(v1::AddShardsResponse {})
    }
}

impl Serve for v1::CancelShardsRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        change_shards(cx, &self.request_id, Command::CancelShards(true)).await?;
        Ok(v1::CancelShardsResponse {})
    }
}

impl Serve for v1::SetShardRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let request = fields::request(&self.request_id)?;
        let change = layout::shard_change_of(&self.change.unwrap_or_default());
        let action = AccountAction::RequestApproval(change.map_err(|error| Fault::Router(error.into()))?);
        Ok(v1::SetShardResponse { act: super::account::commit_with_approval(cx, request, &action).await? })
    }
}

impl Serve for v1::SetShardWeightRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let weight = shards::weight(self.weight).map_err(|error| Fault::Router(error.into()))?;
        let command = SetShardWeight { shard: shard(&self.shard)?, weight };
        change_shards(cx, &self.request_id, Command::SetShardWeight(command)).await?;
        Ok(v1::SetShardWeightResponse {})
    }
}

/// Runs a command whose fields are valid.
async fn change_shards(cx: &Cx<'_>, request: &str, command: Command) -> Result<(), Fault> {
    match operate(cx, request, || Ok(command)).await {
        // An older node decodes a command that it does not know as an empty one.
        Err(Fault::Node(why)) if status::has_reason(&why, reason::INVALID_ARGUMENT) => {
            Err(Fault::Node(status::from_refusal(Refusal::LevelTooLow)))
        }
        done => done.map(drop),
    }
}

/// Refuses the cluster's first addition while it would stop a router or worker. After that addition they are stopped
/// anyway, and its retries must succeed.
fn refuse_older_peers(views: &[Status]) -> Result<(), Fault> {
    let peers: BTreeSet<&str> = views.iter().flat_map(|view| &view.older_peers).map(String::as_str).collect();
    if peers.is_empty() || views.iter().any(|view| view.has_added_shards) {
        return Ok(());
    }
    let named: Vec<&str> = peers.into_iter().take(MAX_NAMED_PEERS).collect();
    let text = format!(
        "routers and workers of releases up to 0.3 do not support added shards, so upgrade or stop these first: {}. A \
         stopped worker counts for up to a minute",
        named.join(", ")
    );
    Err(Fault::Node(status::new(Code::FailedPrecondition, reason::UPGRADE_WAITS, text)))
}

impl Cx<'_> {
    /// Returns the number of shards, for a call that must not miss a shard that has just opened. An isolated office
    /// cannot ask `meta`, and uses the shards that it knows.
    pub(super) async fn confirmed_shards(&self) -> Result<usize, Fault> {
        match Box::pin(self.edge.upstream.confirmed_shards(self.who)).await {
            Err(why) if is_office_isolated(&why) => Ok(self.edge.directory().shards()),
            confirmed => confirmed.map_err(Fault::Node),
        }
    }

    /// Fails with a retryable error if the directory lacks a shard. Call it before treating a shard as nonexistent.
    pub(super) async fn require_all_shards(&self) -> Result<(), Fault> {
        if self.confirmed_shards().await? <= self.edge.directory().shards() {
            return Ok(());
        }
        Err(Fault::Node(unavailable(reason::DIRECTORY_STALE, "this router has not learned of a new shard yet")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn older_peers_block_only_the_first_addition() {
        let older = || Status { older_peers: vec!["the router r1 in goa".into()], ..Status::default() };
        assert!(refuse_older_peers(&[Status::default()]).is_ok());
        let refused = refuse_older_peers(&[Status::default(), older(), older()]).unwrap_err().into_status();
        assert_eq!(refused.message.matches("the router r1 in goa").count(), 1, "{}", refused.message);
        assert!(refuse_older_peers(&[older(), Status { has_added_shards: true, ..Status::default() }]).is_ok());
    }
}
