//! The simulated operator. Through a router, it joins new nodes, decommissions lost ones, moves replicas and leaders,
//! and sets retention and a legal hold.

use std::{cell::RefCell, collections::BTreeSet, rc::Rc, time::Duration};

use hansard_client::{
    Client, ClientError,
    v1::{
        Extent, GetClusterStatusResponse, NodeState, PlaceHoldRequest, Retention, SaveCaseRequest, SetRetentionRequest,
        Shard, retention::Of,
    },
};
use hansard_domain::level::{NEWEST, TRUSTED_TIME};
use rand::{
    RngExt,
    rngs::StdRng,
    seq::{IndexedRandom, IteratorRandom},
};
use tokio::time::sleep;

use crate::{history::History, layout::INITIAL_NODES, seed::Plan, tokens::token, trace::note, workload::connect_as};

/// The default retention, which is longer than any run.
const DEFAULT_RETENTION: Duration = Duration::from_secs(3_600);
/// The retention of the room under legal hold.
const HELD_ROOM_RETENTION: Duration = Duration::from_secs(1);

/// The operator's tasks, shared with the simulation on its single thread.
pub(crate) type Orders = Rc<RefCell<OperatorState>>;

#[derive(Default)]
pub(crate) struct OperatorState {
    /// The ids of the nodes whose data is lost.
    pub(crate) gone: BTreeSet<u64>,
    /// Set when the faults have ended. The operator then makes no more random moves.
    pub(crate) faults_ended: bool,
    /// Whether the operator makes no random moves at all.
    pub(crate) is_calm: bool,
    /// Set while shards are being added. They may need nodes that have yet to join, so the operator stays.
    pub(crate) is_growing: bool,
    /// Set once the cluster is healthy and the operator has nothing left to do.
    pub(crate) is_done: bool,
}

/// Runs the operator until the faults have ended and the cluster is healthy.
pub(crate) async fn run(seed: u64, orders: Orders, history: History) -> turmoil::Result {
    let mut rng = Plan::new(seed).rng("operator", 0);
    let token = token("operator", true);
    let mut client = connect_as(token.clone(), &mut rng).await?;
    let mut former = FormerReplicas::new();
    let (mut has_retention, mut is_held) = (false, false);
    let (may_leap, mut may_trust_leap) = (Plan::new(seed).leap.is_some(), false);
    // In the other seeds with `replace_after`, the operator and the cluster compete.
    let relies_on_cluster = Plan::new(seed).replace_after.is_some() && seed.is_multiple_of(2);
    loop {
        sleep(Duration::from_millis(rng.random_range(300..1_500))).await;
        let status = match client.cluster_status().await {
            Ok(status) if status.unconfirmed => {
                note("the status is unconfirmed");
                continue;
            }
            Ok(status) => status,
            Err(error) => {
                note(&format!("no status: {error}"));
                client = connect_as(token.clone(), &mut rng).await?;
                continue;
            }
        };
        let risen = status.level >= NEWEST as u32;
        // Read once, because the faults may end during this round, after the status was taken.
        let faults_ended = orders.borrow().faults_ended;
        let maintains = faults_ended || !relies_on_cluster;
        let is_stable = maintains && maintain_membership(&client, &status, &orders).await && (risen || !faults_ended);
        if !risen && (faults_ended || rng.random_ratio(1, 4)) {
            trace_result("upgrade the cluster", client.upgrade_cluster().await);
        }
        // Below this level, nodes forget a clock jump when they restart, and retention would follow the new time.
        may_trust_leap |= may_leap && status.level < TRUSTED_TIME as u32;
        if risen && !has_retention && !may_trust_leap {
            has_retention = set_retention(&client, Of::Everything(true), DEFAULT_RETENTION, &mut rng).await?;
        }
        let room = history.with(|inner| inner.rooms.get(&0).cloned());
        if let Some(room) = room.filter(|_| has_retention && !is_held) {
            is_held = hold(&client, &room).await
                && set_retention(&client, Of::Room(room), HELD_ROOM_RETENTION, &mut rng).await?;
        }
        if !orders.borrow().faults_ended {
            if is_stable && !orders.borrow().is_calm && rng.random_ratio(1, 4) {
                make_random_move(&client, &status, &mut former, &mut rng).await;
            }
        } else if faults_ended && is_stable && !orders.borrow().is_done {
            note("the cluster is healthy");
            orders.borrow_mut().is_done = true;
        }
        if orders.borrow().is_done && is_stable && !orders.borrow().is_growing {
            return Ok(());
        }
    }
}

/// Places a legal hold on a room, and returns whether that succeeded.
pub(crate) async fn hold(client: &Client, room: &str) -> bool {
    let (case, reason) = ("1".to_owned(), "a claim".to_owned());
    let extent = Some(Extent { rooms: vec![room.to_owned()], ..Default::default() });
    let placed = async {
        client.save_case(SaveCaseRequest { number: case.clone(), title: reason.clone(), ..Default::default() }).await?;
        client.place_hold(PlaceHoldRequest { case, reason, extent, ..Default::default() }).await
    };
    let placed = placed.await;
    let is_placed = placed.is_ok();
    trace_result("place a hold", placed);
    is_placed
}

/// Sets a retention period with a second operator's approval, and returns whether that succeeded.
pub(crate) async fn set_retention(
    client: &Client,
    of: Of,
    time: Duration,
    rng: &mut StdRng,
) -> Result<bool, ClientError> {
    let what = format!("keep texts of {of:?} for {time:?}");
    let retention = Some(Retention { of: Some(of), keep: time.try_into().ok() });
    let approval = match client.set_retention(SetRetentionRequest { retention, ..Default::default() }).await {
        Ok(response) => response.act,
        Err(error) => {
            note(&format!("OPERATOR {what}: {error}"));
            return Ok(false);
        }
    };
    let Some(approval) = approval else { return Ok(true) };
    let second = connect_as(token("second", true), rng).await?;
    let done = second.confirm_act(&approval.id).await;
    let is_done = done.is_ok();
    trace_result(&what, done);
    Ok(is_done)
}

/// Joins standby nodes and decommissions lost ones. Returns whether no such change is needed or in progress.
async fn maintain_membership(client: &Client, status: &GetClusterStatusResponse, orders: &Orders) -> bool {
    // A lost node stays in the list, and its replacement may not have appeared yet.
    let mut is_stable = status.nodes.iter().filter(|node| node.state() == NodeState::Active).count() >= INITIAL_NODES;
    for node in &status.nodes {
        let gone = orders.borrow().gone.contains(&node.id);
        match node.state() {
            NodeState::Standby | NodeState::Active if gone => {
                trace_result(&format!("decommission lost {}", node.name), client.decommission_node(node.id).await);
                is_stable = false;
            }
            NodeState::Standby => {
                trace_result(&format!("join {}", node.name), client.join_node(node.id).await);
                is_stable = false;
            }
            NodeState::Decommissioning => is_stable = false,
            _ => {}
        }
    }
    is_stable
}

/// Pairs of a shard and a node that it was moved away from. Later moves prefer these nodes as targets.
type FormerReplicas = BTreeSet<(String, u64)>;

/// Moves a random leader or replica, or decommissions a node.
async fn make_random_move(
    client: &Client,
    status: &GetClusterStatusResponse,
    former: &mut FormerReplicas,
    rng: &mut StdRng,
) {
    let active: Vec<_> = status.nodes.iter().filter(|node| node.state() == NodeState::Active).collect();
    let Some(shard) = status.shards.choose(rng) else { return };
    let spare = || active.iter().filter(|node| !shard.voters.contains(&node.id));
    match rng.random_range(0..10) {
        0..4 => transfer(client, shard, rng).await,
        4..8 => {
            let back = spare().filter(|node| former.contains(&(shard.id.clone(), node.id))).choose(rng);
            let (Some(to), Some(from)) = (back.or_else(|| spare().choose(rng)), shard.voters.choose(rng)) else {
                return;
            };
            former.insert((shard.id.clone(), *from));
            let what = format!("move {} from {from} to {}", shard.name, to.name);
            trace_result(&what, client.move_replica(&shard.id, *from, to.id).await);
        }
        _ if active.len() > INITIAL_NODES => {
            let Some(node) = active.choose(rng) else { return };
            trace_result(&format!("decommission {}", node.name), client.decommission_node(node.id).await);
        }
        _ => {}
    }
}

async fn transfer(client: &Client, shard: &Shard, rng: &mut StdRng) {
    let Some(to) = shard.voters.iter().filter(|voter| **voter != shard.leader).choose(rng) else { return };
    trace_result(&format!("hand {} over to {to}", shard.name), client.transfer_leader(&shard.id, *to).await);
}

pub(crate) fn trace_result<T>(what: &str, result: Result<T, ClientError>) {
    match result {
        Ok(_) => note(&format!("OPERATOR {what}")),
        Err(error) => note(&format!("OPERATOR {what}: {error}")),
    }
}
