//! Proposes commands to `meta`, locally or through the node that leads it.

use std::time::Duration;

use hansard_domain::{
    Refusal,
    meta::{MetaAction, MetaCommand, MetaOutcome},
};
use hansard_proto::cluster::v1 as wire;
use tokio::time::Instant;

use super::{commands::fallback_name, levels::number};
use crate::{error::MetaError, member::ClusterMember, raft::NodeInfo};

/// How long a proposal keeps trying to find a leader.
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(8);

/// The timeout for one attempt on one node.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(3);

const RETRY_DELAY: Duration = Duration::from_millis(150);

/// Proposes a command, with retries. The command must be idempotent.
pub(crate) async fn propose(node: &ClusterMember, command: MetaCommand) -> Result<MetaOutcome, MetaError> {
    let until = Instant::now() + PROPOSE_TIMEOUT;
    let mut why = "meta has no leader".to_owned();
    let mut hint = None;
    loop {
        if let Some(outcome) = propose_here(node, &command).await {
            return outcome;
        }
        for target in targets(node, hint.take()) {
            match propose_at(node, &target, &command).await {
                Ok(Ok(outcome)) => return Ok(outcome),
                Ok(Err(leader)) => hint = leader.or(hint),
                Err(error) => why = error,
            }
            if hint.is_some() {
                break;
            }
        }
        if Instant::now() > until {
            return Err(MetaError::Unknown(why));
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// Proposes on the local replica. Returns `None` if this node does not lead `meta`, or if the proposal fails.
async fn propose_here(node: &ClusterMember, command: &MetaCommand) -> Option<Result<MetaOutcome, MetaError>> {
    let meta = node.serving_meta()?;
    match meta.propose(command.clone()).await {
        Ok(outcome) => Some(Ok(outcome)),
        Err(_) => None,
    }
}

/// Returns the nodes to try: the leader first, if it is known, and then all other nodes.
pub(crate) fn targets(node: &ClusterMember, hint: Option<u64>) -> Vec<NodeInfo> {
    let led = node.host.meta().and_then(|meta| meta.leadership().borrow().leader);
    let leader = hint.or(led).filter(|id| *id != node.local.id).and_then(|id| node.lookup(id));
    let others = node.registry.all().into_iter().filter(|other| other.id != node.local.id);
    leader.into_iter().chain(others).collect()
}

/// Proposes on another node. `Ok(Err(leader))` means that the node is not the leader, and carries its leader hint.
async fn propose_at(
    node: &ClusterMember,
    target: &NodeInfo,
    command: &MetaCommand,
) -> Result<Result<MetaOutcome, Option<u64>>, String> {
    let newest_level = number(node.config.newest_level);
    let request = wire::ProposeMetaRequest { cluster: node.binding.to_wire(), command: command.encode(), newest_level };
    let mut client = node.peer_clients.client(&target.address).map_err(|error| error.to_string())?;
    let response = tokio::time::timeout(ATTEMPT_TIMEOUT, client.propose_meta(request)).await;
    let response = response.map_err(|_| format!("request to {target} timed out"))?;
    let response = response.map_err(|status| format!("{target}: {}", status.message()))?.into_inner();
    if response.outcome.is_empty() {
        return Ok(Err((response.leader != 0).then_some(response.leader)));
    }
    MetaOutcome::decode(&response.outcome).map(Ok).map_err(|error| error.to_string())
}

/// Registers this node in `meta` under its name. If the name is taken, appends part of the node's id, because a wiped
/// node returns as a new node while its old registration remains.
pub(crate) async fn register(node: &ClusterMember) -> Result<(), MetaError> {
    match propose(node, command(node, node.local.name.clone())).await? {
        MetaOutcome::Refused(Refusal::NodeNameTaken) => {
            expect_done(propose(node, command(node, fallback_name(&node.local))).await?)
        }
        outcome => expect_done(outcome),
    }
}

fn command(node: &ClusterMember, name: String) -> MetaCommand {
    let info = super::commands::listed(NodeInfo { name, ..node.local.clone() });
    super::commands::by_system(node, MetaAction::RegisterNode(info))
}

fn expect_done(outcome: MetaOutcome) -> Result<(), MetaError> {
    match outcome {
        MetaOutcome::Refused(refusal) => Err(MetaError::Refused(refusal)),
        _ => Ok(()),
    }
}
