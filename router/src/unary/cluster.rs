//! `ClusterService`.

use bytes::Bytes;
use hansard_domain::meta::compliance::approvals::ApprovalAction;
use hansard_domain::meta::identity::AccountAction;
use hansard_domain::{ClusterId, Refusal, ShardId, limits::MAX_TOKEN_ID_BYTES};
use hansard_files::Size;
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::operate::Command;
use hansard_proto::cluster::v1::{
    CutOffice, MoveShard, NodeStatus, Operate, ReadStatus, ReplicaProgress, RevokeTokenId, ShardStatus, Status,
};
use hansard_proto::convert::bytes;
use hansard_proto::fields;
use hansard_proto::v1;
use hansard_proto::v1::revoke_token_request::Target as Revoke;
use hansard_proto::{convert as wire, status as errors};
use hansard_router_base::directory::Target;
use hansard_router_base::limits::{MEASURE_TIMEOUT, STATUS_CONFIRM, STATUS_KNOWN};
use hansard_router_base::reason;
use hansard_router_base::refuse::{Fault, field, unavailable, unexpected_response};
use tonic::Code;

use super::{Cx, Serve};
use crate::files;

const MAX_SHARD_BYTES: usize = 64;

impl Serve for v1::GetClusterStatusRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let confirmed =
            cx.call_node(Target::Meta, Call::ReadStatus(ReadStatus { confirmed: true, ..ReadStatus::default() }));
        let (view, unconfirmed) = match tokio::time::timeout(STATUS_CONFIRM, confirmed).await {
            Ok(Ok(Outcome::StatusView(view))) => (view, false),
            Ok(Ok(_)) => return Err(unexpected_response()),
            Ok(Err(fault)) if !is_unavailable(&fault) => return Err(fault),
            // Fall back to an unconfirmed status, since the status is needed most when something is broken.
            Ok(Err(_)) | Err(_) => (best_known(cx).await?, true),
        };
        Ok(shown(if cx.who.operator { view } else { view.for_non_operators() }, unconfirmed))
    }
}

/// Converts the cluster's status to the form that clients receive.
pub fn shown(view: Status, unconfirmed: bool) -> v1::GetClusterStatusResponse {
    let mut nodes: Vec<v1::Node> = view.nodes.iter().filter_map(|node| shown_node(node, &view.shards)).collect();
    nodes.sort_by(|a, b| a.name.cmp(&b.name));
    v1::GetClusterStatusResponse {
        cluster: ClusterId::from_slice(&view.cluster).map(|id| id.to_string()).unwrap_or_default(),
        nodes,
        shards: view.shards.iter().map(shown_shard).collect(),
        unconfirmed,
        // A node that reports no level is at the first feature level.
        level: view.level.max(1),
        level_since: (view.level_since_us != 0).then(|| wire::timestamp(view.level_since_us)),
        upgrade_waits_for: view.upgrade_waits_for,
        for_load_tests: view.for_load_tests,
        rescues: view.rescues.into_iter().map(super::failover::shown).collect(),
        offices: view.offices,
        strict_offices: view.strict_offices,
        failed_links: view.failed_links,
        shard_advice: view.shard_advice,
        survival: view.survival,
        forming: view.forming,
        cut_off: view.cut_off.into_iter().map(shown_partitioned_office).collect(),
        doubted_time: view.doubted_time.map(|doubted| v1::DoubtedTime {
            clocks: Some(wire::timestamp(doubted.said_us)),
            believed: Some(wire::timestamp(doubted.believed_us)),
            left: Some(prost_types::Duration { seconds: doubted.left_us / 1_000_000, nanos: 0 }),
        }),
    }
}

/// Returns the most up-to-date status among the nodes that respond.
async fn best_known(cx: &Cx<'_>) -> Result<Status, Fault> {
    let call = Call::ReadStatus(ReadStatus::default());
    let outcomes = cx.edge.upstream.call_all(Some(cx.who), call, STATUS_KNOWN).await;
    let views = outcomes.into_iter().filter_map(|outcome| match outcome {
        Outcome::StatusView(view) => Some(view),
        _ => None,
    });
    let no_response = || unavailable(reason::NO_LEADER, "no node returned the cluster status; try again");
    views.max_by_key(|view| view.revision).ok_or_else(|| Fault::Node(no_response()))
}

/// Asks each node to measure its shards. For each shard, the most advanced replica's response is used.
impl Serve for v1::MeasureClusterRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let call = Call::ReadStatus(ReadStatus { measured: true, ..ReadStatus::default() });
        let outcomes = cx.edge.upstream.call_all(Some(cx.who), call, MEASURE_TIMEOUT).await;
        let mut shards: Vec<ShardStatus> = Vec::new();
        for outcome in outcomes {
            let Outcome::StatusView(view) = outcome else { continue };
            for shard in view.shards.into_iter().filter(|shard| shard.measures.is_some()) {
                match shards.iter_mut().find(|known| known.shard == shard.shard) {
                    Some(known) if known.record_size >= shard.record_size => {}
                    Some(known) => *known = shard,
                    None => shards.push(shard),
                }
            }
        }
        // Use the same order as the status: `meta` first, then the other shards by ordinal.
        shards.sort_by_key(|shard| shard.name.parse::<u32>().map_or(0, |ordinal| ordinal + 1));
        Ok(v1::MeasureClusterResponse { shards: shards.iter().map(shown_measures).collect() })
    }
}

impl Serve for v1::MeasureFilesRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let since_s = (cx.edge.clock().now_us() / 1_000_000).saturating_sub_unsigned(self.recent_seconds);
        let Size { bytes, recent_bytes } = files::measure(cx.edge.store()?, since_s).await?;
        Ok(v1::MeasureFilesResponse { bytes, recent_bytes })
    }
}

fn shown_measures(shard: &ShardStatus) -> v1::ShardMeasures {
    let measures = shard.measures.unwrap_or_default();
    v1::ShardMeasures {
        name: shard.name.clone(),
        replicas: u32::try_from(shard.voters.len()).unwrap_or(u32::MAX),
        entries: shard.record_size,
        bytes: measures.bytes,
        rooms: measures.rooms,
        people: measures.people,
        recent_entries: measures.recent_entries,
        recent_seconds: measures.recent_s,
        archive: shard.archive,
    }
}

fn is_unavailable(fault: &Fault) -> bool {
    let (Fault::Router(status) | Fault::Node(status)) = fault;
    errors::code_of(status) == Code::Unavailable
}

impl Serve for v1::JoinNodeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        operate(cx, &self.request_id, || Ok(Command::JoinNode(node("node", self.node)?))).await?;
        Ok(v1::JoinNodeResponse {})
    }
}

impl Serve for v1::DecommissionNodeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        operate(cx, &self.request_id, || Ok(Command::DecommissionNode(node("node", self.node)?))).await?;
        Ok(v1::DecommissionNodeResponse {})
    }
}

impl Serve for v1::TransferLeaderRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let to = || {
            let (shard, to_node) = (shard(&self.shard)?, node("to_node", self.to_node)?);
            Ok(Command::TransferLeader(MoveShard { shard, from_node: 0, to_node }))
        };
        operate(cx, &self.request_id, to).await?;
        Ok(v1::TransferLeaderResponse {})
    }
}

impl Serve for v1::MoveReplicaRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let to = || {
            let (from_node, to_node) = (node("from_node", self.from_node)?, node("to_node", self.to_node)?);
            Ok(Command::MoveReplica(MoveShard { shard: shard(&self.shard)?, from_node, to_node }))
        };
        operate(cx, &self.request_id, to).await?;
        Ok(v1::MoveReplicaResponse {})
    }
}

impl Serve for v1::RebalanceShardRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        operate(cx, &self.request_id, || Ok(Command::RebalanceShard(shard(&self.shard)?))).await?;
        Ok(v1::RebalanceShardResponse {})
    }
}

impl Serve for v1::RemoveOfficeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let request = fields::request(&self.request_id)?;
        let site = wire::shards::site("site", &self.site).map_err(|error| Fault::Router(error.into()))?;
        let action = AccountAction::RequestApproval(ApprovalAction::RemoveOffice(site));
        Ok(v1::RemoveOfficeResponse { act: super::account::commit_with_approval(cx, request, &action).await? })
    }
}

impl Serve for v1::SetOfficeRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        cx.only_operators()?;
        let request = fields::request(&self.request_id)?;
        let plan = wire::office::plan_of(&self.office.unwrap_or_default(), self.strict)
            .map_err(|error| Fault::Router(error.into()))?;
        let act = super::account::commit_with_approval(
            cx,
            request,
            &AccountAction::RequestApproval(ApprovalAction::SetOffice(plan)),
        )
        .await?;
        Ok(v1::SetOfficeResponse { act })
    }
}

impl Serve for v1::UpgradeClusterRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let command = if self.force { Command::ForceUpgrade(true) } else { Command::Upgrade(true) };
        match operate(cx, &self.request_id, || Ok(command)).await {
            // An older node decodes a command that it does not know as an empty one.
            Err(Fault::Node(status)) if errors::reason_of(&status).as_deref() == Some(reason::INVALID_ARGUMENT) => {
                let text = "the node that leads meta runs an earlier release: upgrade it first";
                Err(Fault::Node(errors::new(Code::FailedPrecondition, reason::UPGRADE_WAITS, text)))
            }
            done => done.map(|_| v1::UpgradeClusterResponse {}),
        }
    }
}

impl Serve for v1::RevokeTokenRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let what = || match &self.target {
            Some(Revoke::TokenId(id)) if (1..=MAX_TOKEN_ID_BYTES).contains(&id.len()) => {
                Ok(Command::RevokeToken(RevokeTokenId { token_id: id.clone(), expires_s: 0 }))
            }
            Some(Revoke::Token(v1::RevokedToken { id, expires: Some(expires) }))
                if (1..=MAX_TOKEN_ID_BYTES).contains(&id.len()) =>
            {
                // Round up to cover the token's last partial second. Avoid 0, which would mean that the expiry is
                // unknown.
                let expires_s = expires.seconds.saturating_add(i64::from(expires.nanos > 0)).max(1);
                Ok(Command::RevokeToken(RevokeTokenId { token_id: id.clone(), expires_s }))
            }
            Some(Revoke::Person(person)) => Ok(Command::RevokePerson(bytes(fields::person("person", person)?))),
            _ => Err(field(
                reason::BAD_ID,
                "target",
                "specify what to revoke: `token_id` (the token's `jti`), `token` (with its `expires`), or `person`",
            )),
        };
        revocation_result(operate(cx, &self.request_id, what).await?)
    }
}

/// A pending revocation must be an error: programs written for 0.2.0 take any response to mean that it took effect.
fn revocation_result(approval_request: u64) -> Result<v1::RevokeTokenResponse, Fault> {
    if approval_request == 0 {
        return Ok(v1::RevokeTokenResponse::default());
    }
    let text = format!(
        "nothing is revoked yet: this user has a privileged role, and their tokens were already revoked within the \
         last day, so a second operator must run: hansard operator approve {approval_request}"
    );
    let metadata = [("act", approval_request.to_string())];
    Err(Fault::Node(errors::with_metadata(Code::FailedPrecondition, Refusal::SecondPerson.reason(), text, metadata)))
}

/// Runs an operator's command, and refuses other callers. Returns the number of the approval request that it created,
/// or 0 if there is none.
pub(super) async fn operate(
    cx: &Cx<'_>,
    request: &str,
    command: impl FnOnce() -> Result<Command, Fault>,
) -> Result<u64, Fault> {
    cx.only_operators()?;
    let request_id: Bytes = bytes(fields::request(request)?);
    let call = Call::Operate(Operate { request_id, command: Some(command()?) });
    match cx.call_node(Target::Meta, call).await? {
        Outcome::Done(done) => Ok(done.act),
        _ => Err(unexpected_response()),
    }
}

impl Cx<'_> {
    pub(super) fn only_operators(&self) -> Result<(), Fault> {
        let refused = Refusal::NotOperator;
        let refusal = || Fault::Router(errors::new(Code::PermissionDenied, refused.reason(), refused.to_string()));
        if self.who.operator { Ok(()) } else { Err(refusal()) }
    }
}

fn node(name: &str, id: u64) -> Result<u64, Fault> {
    if id == 0 {
        return Err(field(reason::BAD_ID, name, format!("`{name}` is missing; GetClusterStatus lists the nodes' ids")));
    }
    Ok(id)
}

pub(super) fn shard(text: &str) -> Result<String, Fault> {
    if text.is_empty() || text.len() > MAX_SHARD_BYTES {
        return Err(field(
            reason::BAD_ID,
            "shard",
            "`shard` must be a shard's id or name; GetClusterStatus lists them",
        ));
    }
    Ok(text.to_owned())
}

fn shown_node(status: &NodeStatus, shards: &[ShardStatus]) -> Option<v1::Node> {
    let node = status.node.as_ref()?;
    let count = |of: &dyn Fn(&ShardStatus) -> bool| u32::try_from(shards.iter().filter(|s| of(s)).count()).unwrap_or(0);
    Some(v1::Node {
        id: node.id,
        name: node.name.clone(),
        site: node.site.clone(),
        address: node.address.clone(),
        state: i32::try_from(status.state).unwrap_or(0),
        reachable: status.reachable,
        voters: count(&|shard| shard.voters.contains(&node.id)),
        leaders: count(&|shard| shard.leader == node.id),
        last_heard: wire::optional_timestamp(status.last_heard_us),
        disk_free: status.disk_free,
        clock_ahead_ms: status.clock_ahead_us.map(|us| us / 1_000),
        release: status.release.clone(),
        newest_level: status.newest_level,
        waits_for: status.waits_for.clone(),
        archive_problem: status.archive_problem.clone(),
    })
}

fn shown_shard(shard: &ShardStatus) -> v1::Shard {
    let hex = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    v1::Shard {
        id: ShardId::from_slice(&shard.shard).map(wire::text).unwrap_or_default(),
        name: shard.name.clone(),
        voters: shard.voters.clone(),
        learners: shard.learners.clone(),
        leader: shard.leader,
        epoch: shard.epoch,
        applied_index: shard.applied_index,
        record_size: shard.record_size,
        record_root: hex(&shard.record_root),
        replicas: shard.replicas.iter().map(shown_replica).collect(),
        ordered_leader: shard.ordered_leader,
        ordered_voters: shard.ordered_voters.clone(),
        home: shard.home.clone(),
        form: shard.form,
        observers: shard.observers.clone(),
        weight: shard.weight,
        confined: shard.confined.clone(),
        archive: shard.archive,
    }
}

fn shown_partitioned_office(office: CutOffice) -> v1::CutOffice {
    let CutOffice { site, alone, since_us, lease_left_s } = office;
    let span = |seconds| prost_types::Duration { seconds: i64::try_from(seconds).unwrap_or(i64::MAX), nanos: 0 };
    v1::CutOffice { site, alone, since: wire::optional_timestamp(since_us), lease_left: lease_left_s.map(span) }
}

fn shown_replica(replica: &ReplicaProgress) -> v1::Replica {
    let ReplicaProgress { node, applied_index, lacks } = *replica;
    v1::Replica { node, applied_index, lacks }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pending_revocation_fails_and_names_the_approval_request() {
        assert!(revocation_result(0).is_ok());
        let info = errors::info_of(&revocation_result(7).unwrap_err().into_status()).unwrap();
        assert_eq!((info.reason.as_str(), info.metadata["act"].as_str()), ("SECOND_PERSON", "7"));
    }
}
