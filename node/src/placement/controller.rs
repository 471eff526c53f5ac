//! The placement controller, which runs on the leader of `meta` and moves replicas in idempotent steps. Each step
//! follows only from the state of `meta`, so a new leader resumes where the previous leader stopped.

use std::pin::pin;
use std::time::Duration;

use hansard_domain::{
    NodeId, ShardId,
    level::{FIRST, LOAD_TESTS},
    limits::{CROWDED_NODES, MAX_NODES},
    meta::{MetaAction, MetaCommand, MetaOutcome, MetaView, NodeState, ShardPlace},
    placement::{Step, next_replacement},
};
use hansard_proto::{
    cluster::v1::{self as wire, adjust_shard_request::Change},
    convert::bytes,
};
use tokio::{sync::Mutex, time::Instant};

use super::{
    dead_nodes::DeadNodes,
    forming,
    leader_calls::{adjust, infos, is_member},
    meta_voters,
    steps::{self, Next},
};
use crate::{
    discovery::greeting,
    error::MetaError,
    links::DirectoryHub,
    member::ClusterMember,
    meta::{self, propose},
    raft::NodeInfo,
    shard::MetaShard,
};

pub(crate) const PERIOD: Duration = Duration::from_millis(500);

/// The pause between two steps. It is short because filling or emptying a node takes one step per shard.
const STEP_PAUSE: Duration = Duration::from_millis(20);

/// How often a move repeats its request for the new replicas.
const REQUEST_INTERVAL: Duration = Duration::from_secs(15);

const ROUNDS_PER_HOUR: usize = 7_200;

/// How long to search for a shard's leader when taking a step.
const LEADER_SEARCH_TIMEOUT: Duration = Duration::from_secs(8);

/// How long to search for a shard's leader when auditing its voters.
const AUDIT_SEARCH_TIMEOUT: Duration = Duration::from_secs(1);

/// How long a shard must lack a voter that may lead before one is moved, in addition to the leadership delay. Nodes
/// briefly disagree about the time when they restart together, or when their clocks are set.
const REPLACEMENT_DELAY: Duration = Duration::from_secs(10);

/// Takes placement steps while this node leads `meta`. Runs until the task is aborted.
pub(crate) async fn run(node: &ClusterMember, directory: &DirectoryHub, move_lock: &Mutex<()>) {
    let (mut turn, mut pause) = (0, PERIOD);
    let mut leaderless_since = None;
    let mut dead_nodes = DeadNodes::default();
    loop {
        if pause == PERIOD { node.host.tick(PERIOD) } else { tokio::time::sleep(pause) }.await;
        pause = PERIOD;
        let Some(meta) = node.host.meta() else { continue };
        let _guard = move_lock.lock().await;
        if !meta.leadership().borrow().serving || node.is_draining() {
            leaderless_since = None;
            dead_nodes = DeadNodes::default();
            continue;
        }
        let view = || meta.view().borrow().clone();
        let done = if view().cluster.is_none() {
            bootstrap(node, &meta).await.map(|()| true)
        } else {
            turn += 1;
            if turn % ROUNDS_PER_HOUR == 1 && view().live_nodes().count() >= CROWDED_NODES {
                tracing::warn!(
                    nodes = view().live_nodes().count(),
                    most = MAX_NODES,
                    "the cluster is close to its node limit: decommission nodes that no longer exist"
                );
            }
            audit(node, directory, &view(), turn).await;
            dead_nodes.step(node, &view()).await;
            // Read the view again, because nodes may have joined or left during the audit.
            step(node, directory, &meta, &view(), &mut leaderless_since).await
        };
        match done {
            Ok(true) => pause = STEP_PAUSE,
            Ok(false) => {}
            Err(why) => {
                tracing::warn!(why, "placement step failed; retrying");
                pause = PERIOD * 2;
            }
        }
    }
}

/// Writes the initial state to `meta`: the cluster's id, its nodes, and the shards spread over those nodes.
async fn bootstrap(node: &ClusterMember, meta: &MetaShard) -> Result<(), String> {
    let cluster = node.binding.cluster().ok_or("this node leads meta but has no cluster id")?;
    let shards = (0..node.config.shards).map(|_| ShardId::from_bytes(node.random_bytes())).collect();
    let nodes = meta.status().voters;
    let level = greeting::bootstrap_level(node, &nodes).await;
    let for_load_tests = node.config.for_load_tests;
    if for_load_tests && level < LOAD_TESTS {
        return Err(format!("a load-test cluster requires all initial nodes to support feature level {LOAD_TESTS}"));
    }
    // Commands at the first feature level carry level 0: see `MetaView::raised_to`.
    let level = if level > FIRST { level } else { 0 };
    let command = meta::by_system(node, steps::bootstrap_action(cluster, shards, nodes, for_load_tests));
    done(propose(node, MetaCommand { level, ..command }).await)?;
    tracing::info!(%cluster, shards = node.config.shards, feature_level = level, for_load_tests, "cluster bootstrap complete");
    Ok(())
}

/// Aligns one shard's Raft members with its placement, taking the shards in turn. They can differ if a controller
/// stopped during a move, or if its change took effect late. Skips shards with an unreachable voter, which could not
/// catch up, and which the next step replaces.
async fn audit(node: &ClusterMember, directory: &DirectoryHub, view: &MetaView, turn: usize) {
    let Some(place) = view.shards.get(turn % view.shards.len().max(1)) else { return };
    if !place.voters.iter().all(|voter| node.reachable(*voter)) {
        return;
    }
    // A shard without a leader is tried again on its next turn.
    if let Err(why) = align_members(node, directory, view, place, AUDIT_SEARCH_TIMEOUT).await {
        tracing::debug!(shard = %place.shard, why, "failed to compare shard voters with the placement");
    }
}

async fn align_members(
    node: &ClusterMember,
    directory: &DirectoryHub,
    view: &MetaView,
    place: &ShardPlace,
    search: Duration,
) -> Result<(), String> {
    let (nodes, observers) = (infos(view, &place.voters)?, infos(view, &place.observers)?);
    let change = Change::Voters(wire::VoterChange { nodes, observers, epoch: place.epoch });
    adjust(node, directory, view, place.shard, change, search).await
}

/// Takes the next placement step, and returns whether there was one.
async fn step(
    node: &ClusterMember,
    directory: &DirectoryHub,
    meta: &MetaShard,
    view: &MetaView,
    leaderless_since: &mut Option<Instant>,
) -> Result<bool, String> {
    if meta_voters::step(node, meta, view).await? {
        return Ok(true);
    }
    if let Some(id) = steps::node_to_activate(view, node.config.bootstrap_expect, |id| node.reachable(id)) {
        propose_action(node, MetaAction::ActivateNode(id)).await?;
        tracing::info!(node = id, "activated a node of the restored cluster");
        return Ok(true);
    }
    if forming::step(node, directory, meta, view).await {
        return Ok(true);
    }
    let replacement = due_replacement(node, view, leaderless_since).map(Next::Place);
    let done = match replacement.or_else(|| steps::next_step(view, |id| node.reachable(id), |id| node.may_lead(id))) {
        None => return Ok(false),
        Some(Next::Place(wanted)) => change_placement(node, directory, meta, view, wanted).await,
        Some(Next::Retire(id)) => {
            // The placement no longer lists the node, but a shard's Raft membership still might. A node that still
            // votes must not be switched off.
            for place in &view.shards {
                // A shard that awaits its successor has no leader to ask, possibly for days, and gets new members.
                if view.awaits_successor(place.shard) && (view.is_fenced(id) || !view.allows_node(place, id)) {
                    continue;
                }
                if is_member(node, directory, view, place.shard, id).await? {
                    let first = steps::before_retiring(view, place, |id| node.reachable(id), |id| node.may_lead(id));
                    if let Some(wanted) = first {
                        return change_placement(node, directory, meta, view, wanted).await.map(|()| true);
                    }
                    align_members(node, directory, view, place, LEADER_SEARCH_TIMEOUT).await?;
                }
            }
            propose_action(node, MetaAction::RetireNode(id)).await?;
            tracing::info!(node = id, "node decommissioned; it can be shut down");
            Ok(())
        }
    };
    done.map(|()| true)
}

async fn change_placement(
    node: &ClusterMember,
    directory: &DirectoryHub,
    meta: &MetaShard,
    view: &MetaView,
    wanted: ShardPlace,
) -> Result<(), String> {
    if wanted.shard == ShardId::META {
        return meta_voters::move_meta(node, meta, view, &wanted.voters).await.map(drop);
    }
    let wanted = finish_interrupted_move(node, directory, view, &wanted).await?.unwrap_or(wanted);
    move_shard(node, directory, view, wanted).await
}

/// Returns a placement that gives a shard a voter that may lead, once shards have lacked one for long enough.
fn due_replacement(node: &ClusterMember, view: &MetaView, since: &mut Option<Instant>) -> Option<ShardPlace> {
    let Some(step) = next_replacement(view, |id| node.reachable(id), |id| node.may_lead(id)) else {
        *since = None;
        return None;
    };
    if since.get_or_insert_with(Instant::now).elapsed() < REPLACEMENT_DELAY + node.config.leadership_delay {
        return None;
    }
    let wanted = step.place_after(view, |id| node.reachable(id))?;
    tracing::warn!(shard = %wanted.shard, "replacing a voter because none may lead: check clocks and disk space");
    Some(wanted)
}

/// Returns the placement that completes an interrupted move, if there is one. Such a move may have removed a
/// decommissioning voter from a shard without recording that in `meta`. The voter cannot be added again, so `wanted`
/// could never succeed while it lists that voter.
async fn finish_interrupted_move(
    node: &ClusterMember,
    directory: &DirectoryHub,
    view: &MetaView,
    wanted: &ShardPlace,
) -> Result<Option<ShardPlace>, String> {
    let shard = wanted.shard;
    let place = view.place(shard).ok_or("the shard has no placement")?;
    let Some(&to) = wanted.voters.iter().find(|id| !place.voters.contains(id)) else { return Ok(None) };
    for &from in &wanted.voters {
        let is_leaving = view.nodes.get(&from).is_some_and(|row| row.state == NodeState::Decommissioning);
        if is_leaving && !is_member(node, directory, view, shard, from).await? {
            return Ok(Step::MoveReplica { shard, from, to }.place_after(view, |id| node.reachable(id)));
        }
    }
    Ok(None)
}

/// Changes a shard's voters and observers to `wanted`, and then records the new placement in `meta`. The shard stays
/// available.
async fn move_shard(
    node: &ClusterMember,
    directory: &DirectoryHub,
    view: &MetaView,
    wanted: ShardPlace,
) -> Result<(), String> {
    let (shard, voters) = (wanted.shard, &wanted.voters);
    let place = view.place(shard).ok_or("the shard has no placement")?;
    let fresh: Vec<NodeId> = wanted.replicas().filter(|id| !place.has_replica(*id)).collect();
    fresh.iter().for_each(|to| tracing::info!(%shard, to, "moving a replica"));
    request_replicas(node, view, shard, &fresh).await?;
    let leader = directory.leader(shard).map(|(_, leader)| leader);
    if let Some(leader) = leader.filter(|leader| !voters.contains(leader)) {
        let successors = place.voters.iter().filter(|id| **id != leader && voters.contains(id) && node.reachable(**id));
        let mut transferred = Ok(());
        for successor in successors {
            // A successor that has not caught up is refused, so try the next one.
            transferred = adjust(node, directory, view, shard, Change::Leader(*successor), Duration::ZERO).await;
            if transferred.is_ok() {
                break;
            }
        }
        transferred?;
    }
    let mut aligned = pin!(align_members(node, directory, view, &wanted, LEADER_SEARCH_TIMEOUT));
    // A node removes a requested replica that has not become a member in time, as during a partition. The leader
    // would then wait for a replica that no longer exists.
    loop {
        if let Ok(aligned) = tokio::time::timeout(REQUEST_INTERVAL, &mut aligned).await {
            break aligned?;
        }
        if let Err(why) = request_replicas(node, view, shard, &fresh).await {
            tracing::debug!(%shard, why, "failed to renew the request for a replica");
        }
    }

    async fn request_replicas(
        node: &ClusterMember,
        view: &MetaView,
        shard: ShardId,
        hosts: &[NodeId],
    ) -> Result<(), String> {
        for host in infos(view, hosts)? {
            let request = wire::HostShardRequest { shard: bytes(shard), cluster: node.binding.to_wire() };
            node.peer_clients.host_shard(&NodeInfo::from(host), request).await?;
        }
        Ok(())
    }
    let ShardPlace { voters, observers, epoch, .. } = wanted.clone();
    match observers.is_empty() && place.observers.is_empty() {
        true => propose_action(node, MetaAction::SetPlacement { shard, voters, epoch }).await,
        false => propose_action(node, MetaAction::SetReplicas { shard, voters, observers, epoch }).await,
    }
}

/// Moves one replica at an operator's request. The caller holds `Placement::move_lock`.
pub(crate) async fn move_replica(
    node: &ClusterMember,
    directory: &DirectoryHub,
    meta: &MetaShard,
    shard: ShardId,
    from: u64,
    to: u64,
) -> Result<(), String> {
    // This node may have lost leadership while it waited for the controller's lock.
    if !meta.leadership().borrow().serving {
        return Err("this node no longer leads meta; try again".to_owned());
    }
    let view = meta.view().borrow().clone();
    let place = view.place(shard).ok_or("no such shard")?;
    if !place.voters.contains(&from) && place.voters.contains(&to) {
        // An earlier attempt already made the move.
        return Ok(());
    }
    if !place.voters.contains(&from) || place.voters.contains(&to) {
        return Err("the source node has no replica, or the target node already has one".to_owned());
    }
    let wanted = Step::MoveReplica { shard, from, to }.place_after(&view, |id| node.reachable(id));
    let wanted = wanted.ok_or("no such shard")?;
    if shard != ShardId::META {
        return move_shard(node, directory, &view, wanted).await;
    }
    match meta_voters::move_meta(node, meta, &view, &wanted.voters).await? {
        true => Ok(()),
        false => Err("meta's leader had to transfer leadership before its replica could move; try again".to_owned()),
    }
}

/// Transfers a shard's leadership at an operator's request.
pub(crate) async fn transfer_leader(
    node: &ClusterMember,
    directory: &DirectoryHub,
    view: &MetaView,
    shard: ShardId,
    to: u64,
) -> Result<(), String> {
    adjust(node, directory, view, shard, Change::Leader(to), LEADER_SEARCH_TIMEOUT).await
}

/// Proposes an action to `meta` on behalf of the cluster.
pub(super) async fn propose_action(node: &ClusterMember, action: MetaAction) -> Result<(), String> {
    done(propose(node, meta::by_system(node, action)).await)
}

fn done(outcome: Result<MetaOutcome, MetaError>) -> Result<(), String> {
    match outcome {
        Ok(MetaOutcome::Refused(refusal)) => Err(refusal.to_string()),
        Ok(_) => Ok(()),
        Err(error) => Err(error.to_string()),
    }
}
