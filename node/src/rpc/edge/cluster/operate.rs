//! Handles operator commands on the node that leads `meta`.

use std::sync::Arc;

use hansard_domain::level::{ADDED_SHARDS, PLACEMENT_ORDERS, REVERSIBLE_LAYOUT};
use hansard_domain::meta::compliance::approvals::{
    ApprovalAction, ApprovalState, approval_request, approval_requested_at, open_approval_requests,
};
use hansard_domain::meta::compliance::profile_erasure::has_outcome;
use hansard_domain::meta::{self as domain, MetaAction, MetaOutcome, MetaView, NodeState, Order, ShardAction, Shift};
use hansard_domain::placement::keeps_form;
use hansard_domain::{NodeId, PersonId, Refusal, RequestId, ShardId};
use hansard_proto::{
    cluster::v1::{self as wire, operate::Command},
    convert::{id_of_bytes, shards},
    reason,
    rpc::Status,
    status,
};
use hansard_storage::ShardRows;
use tonic::Code;

use super::certificates::missing_offices_at;
use crate::rpc::refusals;
use crate::{
    discovery::greeting,
    error::invalid,
    meta::{self, levels},
    office, placement,
    rpc::{caller::Principal, edge::identity::deferrals, replicas::replica, reply},
    shard::{MetaShard, ProposeError, name_of},
    state::Node,
};

pub(crate) async fn operate(
    node: &Arc<Node>,
    principal: Principal,
    params: &wire::Operate,
) -> Result<wire::Done, Status> {
    principal.require_operator(node).await?;
    if let Some(office) = office::acting_for_meta(&node.member) {
        let request = id_of_bytes("request_id", &params.request_id)?;
        // If `meta` applied this request before the partition, the retry must use the same cutoff to get the original
        // response.
        let query = move |rows: &ShardRows| domain::not_before(rows, principal.person, request, i64::MAX);
        let not_before_s = replica(node)?.read_applied(query).await.map_err(reply::reading)?;
        let command = meta::command(&node.member, principal.person, request, revocation(node, params, not_before_s)?);
        return deferrals::defer_command(node, office, command).await.map(|_| wire::Done::default());
    }
    let replica = replica(node)?;
    let leadership = *replica.leadership().borrow();
    if !leadership.serving {
        return Err(reply::not_leader(leadership.leader.filter(|leader| *leader != node.member.local.id)));
    }
    let request = id_of_bytes("request_id", &params.request_id)?;
    let view = replica.view().borrow().clone();
    let action = match params.command.as_ref().ok_or_else(|| invalid("the command is empty"))? {
        // Do not use this node's clock, because a retry on another node must produce the same command. Expiry depends
        // only on the audit log's time.
        Command::RevokeToken(token) => {
            MetaAction::RevokeToken { token: token.token_id.clone(), expires_s: token.expires_s }
        }
        Command::RevokePerson(person) => {
            let person = id_of_bytes("revoke_person", person)?;
            return revoke_person(node, &replica, principal.person, request, person).await;
        }
        Command::JoinNode(id) => {
            check_return(node, &view, *id)?;
            MetaAction::ActivateNode(*id)
        }
        Command::DecommissionNode(id) => MetaAction::DecommissionNode(*id),
        Command::TransferLeader(params) => {
            let shard = shard_named(&view, &params.shard)?;
            check_transfer(&view, shard, params.to_node)?;
            let from = placement::leaders(&node.member, &node.routers.directory)
                .get(&shard)
                .map_or(params.to_node, |(_, leader)| *leader);
            placement::transfer_leader(&node.member, &node.routers.directory, &view, shard, params.to_node)
                .await
                .map_err(outcome_unknown)?;
            return record_placement_order(
                node,
                principal.person,
                shard,
                Order::Lead(Shift { from, to: params.to_node }),
            )
            .await;
        }
        Command::MoveReplica(params) => {
            let shard = shard_named(&view, &params.shard)?;
            let (from, to) = (params.from_node, params.to_node);
            check_move(&view, shard, from, to)?;
            // Hold the lock until the order is recorded in `meta`. Until then, the placement controller could move the
            // replica back.
            let _move_guard = node.placement.move_lock.lock().await;
            placement::move_replica(&node.member, &node.routers.directory, &replica, shard, from, to)
                .await
                .map_err(outcome_unknown)?;
            return record_placement_order(node, principal.person, shard, Order::Vote(Shift { from, to })).await;
        }
        Command::RebalanceShard(_) if view.level() < PLACEMENT_ORDERS => {
            return Err(status::from_refusal(Refusal::LevelTooLow));
        }
        Command::RebalanceShard(shard) => {
            MetaAction::OrderPlacement { shard: shard_named(&view, shard)?, order: Order::Release }
        }
        Command::AddShards(_) | Command::SetShardWeight(_) if view.level() < ADDED_SHARDS => {
            return Err(status::from_refusal(Refusal::LevelTooLow));
        }
        Command::AddShards(params) => {
            let addition = shards::addition(params)?;
            check_certificates(node, &replica, principal.person, request, &params.confined).await?;
            MetaAction::Shards(addition)
        }
        Command::CancelShards(_) if view.level() < REVERSIBLE_LAYOUT => {
            return Err(status::from_refusal(Refusal::LevelTooLow));
        }
        Command::CancelShards(_) => MetaAction::Shards(ShardAction::Cancel),
        Command::SetShardWeight(params) => {
            let (shard, weight) = (shard_named(&view, &params.shard)?, shards::weight(Some(params.weight))?);
            MetaAction::Shards(ShardAction::SetWeight { shard, weight })
        }
        command @ (Command::Upgrade(_) | Command::ForceUpgrade(_)) => {
            let force = matches!(command, Command::ForceUpgrade(_));
            greeting::refresh_levels(&node.member, &view).await;
            let upgrade_blocked = |message| status::new(Code::FailedPrecondition, reason::UPGRADE_WAITS, message);
            let Some(level) = levels::immediate_target(&node.member, &view, force).map_err(upgrade_blocked)? else {
                return Ok(wire::Done::default());
            };
            let command = meta::command(&node.member, principal.person, request, MetaAction::RaiseLevel(level));
            return done(levels::raise(&replica, command).await);
        }
    };
    propose_action(node, &replica, principal.person, request, action).await
}

/// Converts a revocation to its action. Revocations are the only operator commands that an isolated office accepts.
fn revocation(node: &Node, params: &wire::Operate, not_before_s: i64) -> Result<MetaAction, Status> {
    match &params.command {
        Some(Command::RevokeToken(token)) => {
            Ok(MetaAction::RevokeToken { token: token.token_id.clone(), expires_s: token.expires_s })
        }
        Some(Command::RevokePerson(person)) => {
            Ok(MetaAction::RevokePerson { person: id_of_bytes("revoke_person", person)?, not_before_s })
        }
        _ => Err(status::office_isolated(&node.member.local.site)),
    }
}

/// Revokes all of a user's tokens. An earlier attempt of the request may be applied with a different cutoff between the
/// read and the proposal. The proposal is then repeated with that cutoff.
async fn revoke_person(
    node: &Arc<Node>,
    replica: &MetaShard,
    actor: PersonId,
    request: RequestId,
    person: PersonId,
) -> Result<wire::Done, Status> {
    let not_before = async || {
        let now_us = node.member.seams.clock.now_us();
        let result = replica.read_applied(move |rows| domain::not_before(rows, actor, request, now_us));
        result.await.map_err(reply::reading)
    };
    let revoke = |not_before_s| {
        replica.propose(meta::command(&node.member, actor, request, MetaAction::RevokePerson { person, not_before_s }))
    };
    let mut proposed_cutoff_s = not_before().await?;
    let mut outcome = revoke(proposed_cutoff_s).await;
    if matches!(outcome, Ok(MetaOutcome::Refused(Refusal::RequestReused))) {
        let first = not_before().await?;
        outcome = if first == proposed_cutoff_s { outcome } else { revoke(first).await };
        proposed_cutoff_s = first;
    }
    let Ok(MetaOutcome::Committed { time_us, .. }) = outcome else { return done(outcome) };
    let cutoff_s = if proposed_cutoff_s == 0 { time_us.div_euclid(1_000_000) + 1 } else { proposed_cutoff_s };
    // Revoking another operator's tokens may wait for an approval, which may have been rejected before a retry.
    let approval = move |rows: &ShardRows| {
        let own =
            approval_requested_at(rows, time_us)?.map(|number| approval_request(rows, number)).transpose()?.flatten();
        let mut open = open_approval_requests(rows)?.into_iter();
        let pending =
            open.find(|(_, act)| act.action == ApprovalAction::EndTokens(person) && act.requested_by == actor);
        // A call that joined an earlier approval request has no request of its own, so also check whether the tokens
        // were revoked.
        let still_valid = domain::person(rows, person)?.is_some_and(|user| user.epoch.not_before_s < cutoff_s);
        Ok((
            pending.map(|(number, _)| number),
            still_valid || own.is_some_and(|act| act.state == ApprovalState::Refused),
        ))
    };
    match replica.read_applied(approval).await.map_err(reply::reading)? {
        (None, true) => Err(status::from_refusal(Refusal::ActEnded)),
        (pending, _) => Ok(wire::Done { act: pending.unwrap_or_default() }),
    }
}

async fn propose_action(
    node: &Arc<Node>,
    replica: &MetaShard,
    actor: PersonId,
    request: RequestId,
    action: MetaAction,
) -> Result<wire::Done, Status> {
    let command = meta::command(&node.member, actor, request, action);
    done(replica.propose(command).await)
}

fn done(outcome: Result<MetaOutcome, ProposeError>) -> Result<wire::Done, Status> {
    match outcome.map_err(reply::proposing)? {
        MetaOutcome::Refused(refusal) => Err(refusals::recorded(refusal)),
        _ => Ok(wire::Done::default()),
    }
}

/// Records an operator's placement order in `meta` so that it persists. This node led `meta` when it carried out the
/// order, but may have lost leadership since.
async fn record_placement_order(
    node: &Arc<Node>,
    actor: PersonId,
    shard: ShardId,
    order: Order,
) -> Result<wire::Done, Status> {
    if node.member.has_level(PLACEMENT_ORDERS) {
        // A retry may see a different previous leader, so each attempt gets a new request id.
        let request = RequestId::from_bytes(node.member.random_bytes());
        let command = meta::command(&node.member, actor, request, MetaAction::OrderPlacement { shard, order });
        match meta::propose(&node.member, command).await.map_err(|error| outcome_unknown(error.to_string()))? {
            MetaOutcome::Refused(refusal) => return Err(refusals::recorded(refusal)),
            _ => tracing::info!(%shard, ?order, "recorded an operator's placement override"),
        }
    }
    Ok(wire::Done::default())
}

/// Refuses to add confined shards that could not form, because they would block the new rooms of their sites.
async fn check_certificates(
    node: &Node,
    replica: &MetaShard,
    actor: PersonId,
    request: RequestId,
    sites: &[String],
) -> Result<(), Status> {
    let view = replica.view().borrow().clone();
    let Some(problem) = missing_offices_at(&node.member, &view, sites) else { return Ok(()) };
    // A retry gets its original outcome, even if a certificate has changed since.
    let is_retry = replica.read(move |rows| has_outcome(rows, actor, request)).await.map_err(reply::reading)?;
    if is_retry { Ok(()) } else { Err(precondition_failed(problem)) }
}

/// Refuses to cancel the decommission of a node that may have a replica from before a forced failover. The failover did
/// not wait for that node, so the replica may have entries that the shard has given up.
fn check_return(node: &Node, view: &MetaView, id: NodeId) -> Result<(), Status> {
    let is_leaving = view.nodes.get(&id).is_some_and(|row| row.state == NodeState::Decommissioning);
    let hosts = |shard| match id == node.member.local.id {
        true => node.member.host.replica(shard).is_some(),
        false => placement::replica_reports::of_peers(&node.member, shard).contains_key(&id),
    };
    let failed_over = view.shard_failovers.keys().filter_map(|shard| view.place(*shard));
    let mut unplaced = failed_over.filter(|place| !place.has_replica(id));
    if is_leaving && !view.is_fenced(id) && unplaced.any(|place| hosts(place.shard) || !hosts(ShardId::META)) {
        let text = "the node may still have an outdated replica of a failed-over shard: keep it running, and try again \
                    in a few minutes";
        return Err(precondition_failed(text.to_owned()));
    }
    Ok(())
}

/// Refuses a leadership transfer that can never succeed, so that the caller does not wait for it.
pub(super) fn check_transfer(view: &MetaView, shard: ShardId, to: NodeId) -> Result<(), Status> {
    let name = live_node_name(view, to)?;
    match view.place(shard).is_some_and(|place| place.voters.contains(&to)) {
        true => Ok(()),
        false => {
            let shard = name_of(view, shard);
            Err(precondition_failed(format!(
                "{name} has no replica of shard {shard}, so it cannot lead it: move a replica there with `hansard \
                 cluster move`"
            )))
        }
    }
}

/// Refuses a replica move that can never succeed. A move that an earlier attempt completed may be requested again.
pub(super) fn check_move(view: &MetaView, shard: ShardId, from: NodeId, to: NodeId) -> Result<(), Status> {
    let name = live_node_name(view, to)?;
    if view.place(shard).is_some_and(|place| !view.allows_node(place, to)) {
        return Err(status::from_refusal(Refusal::OutsideConfinement));
    }
    let has = |node| view.place(shard).is_some_and(|place| place.voters.contains(&node));
    let undone = view.place(shard).filter(|place| !keeps_form(view, place, from, to));
    let shard = name_of(view, shard);
    match (has(from), has(to)) {
        (true, false) if undone.is_some() => Err(precondition_failed(format!(
            "the home office of shard {shard} is {}, and its form does not allow a voter on {name}, so the cluster \
             would move the voter back: choose another node, or reconfigure the office with `hansard cluster office \
             set`",
            undone.and_then(|place| place.home.as_ref()).map_or("", |home| &home.site),
        ))),
        (true, false) | (false, true) => Ok(()),
        (true, true) => Err(precondition_failed(format!("{name} already has a replica of shard {shard}"))),
        (false, false) => Err(precondition_failed(format!("node {from} has no replica of shard {shard} to move"))),
    }
}

/// Returns the name of a node, or an error if it is unknown or is leaving the cluster.
fn live_node_name(view: &MetaView, id: NodeId) -> Result<&str, Status> {
    let row = view.nodes.get(&id).ok_or_else(|| status::from_refusal(Refusal::NodeUnknown))?;
    match row.state {
        NodeState::Decommissioned => Err(status::from_refusal(Refusal::NodeRetired)),
        NodeState::Decommissioning => Err(precondition_failed(format!("{} is being decommissioned", row.info.name))),
        NodeState::Standby | NodeState::Active => Ok(&row.info.name),
    }
}

fn precondition_failed(message: String) -> Status {
    status::new(Code::FailedPrecondition, Refusal::NodeState.reason(), message)
}

/// Finds a shard by its id, or by its name in the cluster status.
pub(super) fn shard_named(view: &MetaView, text: &str) -> Result<ShardId, Status> {
    let named = view.places().map(|place| place.shard).find(|shard| name_of(view, *shard) == text);
    let by_id = || text.parse().ok().filter(|shard| view.place(*shard).is_some());
    named.or_else(by_id).ok_or_else(|| status::from_refusal(Refusal::ShardUnknown))
}

fn outcome_unknown(message: String) -> Status {
    status::retryable(Code::Unavailable, reason::OUTCOME_UNKNOWN, message, status::DEFAULT_RETRY)
}
