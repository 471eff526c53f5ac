//! Makes stopping nodes take turns, so that simultaneous rolling restarts in two offices do not take down two voters of
//! one shard.
//!
//! Each node draws a ticket higher than all tickets it has seen. It then polls the other voters of its shards, and does
//! not count on those that have a lower ticket, are unreachable, or lag (Ricart and Agrawala's mutual exclusion). No
//! leader coordinates the turns: the leader of `meta` would lose that state when it stops, and an isolated office has
//! no such leader.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use futures_util::future::join_all;
use hansard_domain::{NodeId, ShardId};
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use tokio::time::{sleep, timeout};
use tonic::Code;

use crate::{
    discovery::readiness::MAX_LAG_ENTRIES, member::ClusterMember, raft::NodeInfo, shard::Replica, sync::Mutex,
};

/// How long an unreachable node delays the other nodes. After that it is considered broken rather than restarting, and
/// waiting does not help.
const MAX_TURN: Duration = Duration::from_secs(300);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
/// The interval between rounds of `AskTurn` calls.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// This node's position in the queue of nodes that are waiting to stop.
#[derive(Default)]
pub(crate) struct Tickets(Mutex<Numbers>);

#[derive(Default)]
struct Numbers {
    /// The highest ticket received from another node.
    highest: u64,
    /// This node's ticket, which it keeps until it exits or gives up its turn.
    own: Option<u64>,
}

impl Tickets {
    fn draw(&self) -> u64 {
        let mut numbers = self.0.lock();
        let next = numbers.highest.saturating_add(1);
        *numbers.own.get_or_insert(next)
    }

    pub(crate) fn give_back(&self) {
        self.0.lock().own = None;
    }

    /// Records another node's ticket and returns this node's ticket. If this node has no ticket yet, any ticket that it
    /// draws later is higher.
    fn exchange(&self, peer_ticket: u64) -> Option<u64> {
        let mut numbers = self.0.lock();
        numbers.highest = numbers.highest.max(peer_ticket);
        numbers.own
    }
}

enum VoterState {
    Running {
        ticket: Option<u64>,
        caught_up: BTreeSet<ShardId>,
    },
    /// The voter is unreachable, but may still be restarting.
    Unreachable,
    /// The voter has been unreachable for longer than `MAX_TURN`.
    Broken,
}

/// The voters of each Raft group in which this node votes, itself included.
type Groups = BTreeMap<ShardId, Vec<NodeInfo>>;

/// The states of the other voters of those groups.
type States = BTreeMap<NodeId, VoterState>;

/// Waits until it is this node's turn to stop, for at most `shutdown_wait` or else `drain_wait`. The node keeps
/// serving and voting meanwhile.
pub(crate) async fn wait(node: &ClusterMember, tickets: &Tickets) {
    let limit = node.config.shutdown_wait.unwrap_or(node.config.drain_wait);
    if limit.is_zero() {
        return;
    }
    let ticket = tickets.draw();
    let own = (ticket, node.local.id);
    let mut logged = String::new();
    let turn = async {
        loop {
            let groups = groups(node);
            let states = poll_voters(node, ticket, &groups).await;
            let why = match node.config.shutdown_wait {
                Some(_) => quorum_blocker(own, &groups, &states, |id| node.reachable(id)),
                None => blocker(own, &groups, &states),
            };
            let Some(why) = why else { return };
            if why != logged {
                tracing::info!(why, "waiting for this node's turn to stop");
                logged = why;
            }
            sleep(POLL_INTERVAL).await;
        }
    };
    if timeout(limit, turn).await.is_err() {
        tracing::warn!(why = logged, "stopping out of turn: shards may be unavailable until a voter returns");
    }
}

/// Draws a ticket, and returns a shard that would have no quorum if this node stopped now.
pub(crate) async fn dependent_shard(node: &ClusterMember, tickets: &Tickets) -> Option<ShardId> {
    let (ticket, groups) = (tickets.draw(), groups(node));
    let states = poll_voters(node, ticket, &groups).await;
    let own = (ticket, node.local.id);
    groups.iter().find_map(|(shard, voters)| (!has_quorum_without(own, *shard, voters, &states)).then_some(*shard))
}

async fn poll_voters(node: &ClusterMember, ticket: u64, groups: &Groups) -> States {
    let others: BTreeSet<_> =
        groups.values().flatten().map(|voter| voter.id).filter(|id| *id != node.local.id).collect();
    let states = join_all(others.iter().map(|id| poll_voter(node, *id, ticket, groups))).await;
    others.into_iter().zip(states).collect()
}

/// Handles an `AskTurn` request from a node that is waiting to stop.
pub(crate) fn handle_request(node: &ClusterMember, tickets: &Tickets, peer_ticket: u64) -> wire::AskTurnResponse {
    let follows =
        |replica: &Replica| replica.leadership().borrow().leader.is_some() && !replica.is_behind(MAX_LAG_ENTRIES);
    wire::AskTurnResponse {
        node: node.local.id,
        ticket: tickets.exchange(peer_ticket),
        caught_up: node.replicas().filter(follows).map(|replica| bytes(replica.id())).collect(),
    }
}

fn groups(node: &ClusterMember) -> Groups {
    let groups = node.replicas().map(|replica| (replica.id(), replica.status().voters));
    groups.filter(|(_, voters)| voters.iter().any(|voter| voter.id == node.local.id)).collect()
}

async fn poll_voter(node: &ClusterMember, other: NodeId, ticket: u64, groups: &Groups) -> VoterState {
    let silent =
        || if node.registry.seen_within(other, MAX_TURN) { VoterState::Unreachable } else { VoterState::Broken };
    let client = node.lookup(other).and_then(|info| node.peer_clients.client(&info.address).ok());
    let Some(mut client) = client else { return silent() };
    let request = wire::AskTurnRequest { cluster: node.binding.to_wire(), ticket };
    match timeout(RESPONSE_TIMEOUT, client.ask_turn(request)).await {
        Ok(Ok(response)) if response.get_ref().node == other => {
            let response = response.into_inner();
            let caught_up = response.caught_up.iter().filter_map(|shard| ShardId::from_slice(shard).ok()).collect();
            VoterState::Running { ticket: response.ticket, caught_up }
        }
        // A node with an earlier release reports nothing, so assume that it has caught up.
        Ok(Err(status)) if status.code() == Code::Unimplemented => {
            VoterState::Running { ticket: None, caught_up: groups.keys().copied().collect() }
        }
        _ => silent(),
    }
}

/// Returns why the node with the ticket and id `own` cannot count on a voter of a shard, if it cannot. For equal
/// tickets, the lower id goes first.
fn absence(own: (u64, NodeId), shard: ShardId, voter: NodeId, state: &VoterState) -> Option<&'static str> {
    match state {
        VoterState::Running { ticket: Some(ticket), .. } if (*ticket, voter) < own => Some("stops first"),
        VoterState::Running { caught_up, .. } => (!caught_up.contains(&shard)).then_some("has not caught up"),
        VoterState::Unreachable | VoterState::Broken => Some("is unreachable"),
    }
}

fn has_quorum_without(own: (u64, NodeId), shard: ShardId, voters: &[NodeInfo], others: &States) -> bool {
    let stays = |id: NodeId| others.get(&id).is_some_and(|state| absence(own, shard, id, state).is_none());
    voters.iter().filter(|voter| stays(voter.id)).count() > voters.len() / 2
}

/// The rule of `shutdown_wait`: returns why a shard would lose its quorum if the node stopped now, if one would.
fn quorum_blocker(
    own: (u64, NodeId),
    groups: &Groups,
    others: &States,
    is_reachable: impl Fn(NodeId) -> bool,
) -> Option<String> {
    // One late response must not make a group look as if it had no quorum to protect.
    let runs = |id: NodeId| is_reachable(id) || matches!(others.get(&id), Some(VoterState::Running { .. }));
    let has_quorum = |voters: &[NodeInfo]| voters.iter().filter(|voter| runs(voter.id)).count() > voters.len() / 2;
    // A group of one or two voters never has a quorum without this node, so waiting does not help it.
    let mut protected = groups.iter().filter(|(_, voters)| voters.len() > 2 && has_quorum(voters));
    let (shard, voters) = protected.find(|(shard, voters)| !has_quorum_without(own, **shard, voters, others))?;
    let reason = |voter: &NodeInfo| {
        let what = absence(own, *shard, voter.id, others.get(&voter.id)?)?;
        Some(format!("{} {what}", voter.name))
    };
    Some(voters.iter().filter_map(reason).collect::<Vec<_>>().join(", and "))
}

/// The rule of `drain_wait`: returns why the node must not stop now, if there is a reason.
fn blocker(own: (u64, NodeId), groups: &Groups, others: &States) -> Option<String> {
    if is_cluster_stopping(groups, others) {
        return None;
    }
    let runs =
        |voter: &&NodeInfo| others.get(&voter.id).is_none_or(|other| matches!(other, VoterState::Running { .. }));
    // Skip groups that have already lost their quorum, since stopping cannot harm them.
    let mut working = groups.iter().filter(|(_, voters)| voters.iter().filter(runs).count() > voters.len() / 2);
    working.find_map(|(shard, voters)| {
        voters.iter().find_map(|voter| {
            let state = others.get(&voter.id).filter(|state| !matches!(state, VoterState::Broken))?;
            let what = absence(own, *shard, voter.id, state)?;
            Some(format!("{} {what}", voter.name))
        })
    })
}

/// Whether the whole cluster is being stopped. Returns `false` if each site has only one node, since rolling restarts
/// that begin at all sites at once look the same.
fn is_cluster_stopping(groups: &Groups, others: &States) -> bool {
    let is_broken = |id| matches!(others.get(id), Some(VoterState::Broken));
    let voters = groups.values().flatten().filter(|voter| !is_broken(&voter.id));
    let sites: BTreeMap<NodeId, &str> = voters.map(|voter| (voter.id, voter.site.as_str())).collect();
    let shares_a_site = sites.values().collect::<BTreeSet<_>>().len() < sites.len();
    shares_a_site && !others.values().any(|other| matches!(other, VoterState::Running { ticket: None, .. }))
}

#[cfg(test)]
mod tests {
    use super::{VoterState::*, *};

    const SHARD: ShardId = ShardId::META;

    fn running(ticket: Option<u64>) -> VoterState {
        Running { ticket, caught_up: [SHARD].into() }
    }

    /// Returns the reason why node 2, which has ticket 5 and votes with nodes 1 and 3, must wait.
    fn held_by(sites: [&str; 3], first: VoterState, third: VoterState) -> Option<String> {
        let voter = |(id, site): (u64, &str)| NodeInfo {
            id,
            name: format!("n{id}"),
            site: site.into(),
            address: String::new(),
        };
        let groups = [(SHARD, (1..).zip(sites).map(voter).collect())].into();
        blocker((5, 2), &groups, &[(1, first), (3, third)].into())
    }

    #[test]
    fn stopping_node_waits_for_earlier_tickets_and_unavailable_voters() {
        let held = |first, third| held_by(["a", "b", "c"], first, third);
        assert_eq!(held(running(None), running(None)), None);
        assert_eq!(held(running(Some(6)), running(Some(5))), None);
        assert_eq!(held(running(Some(5)), running(None)).unwrap(), "n1 stops first");
        assert_eq!(held(running(Some(6)), running(Some(4))).unwrap(), "n3 stops first");
        assert_eq!(held(Unreachable, running(Some(6))).unwrap(), "n1 is unreachable");
        let lagging = Running { ticket: None, caught_up: BTreeSet::new() };
        assert_eq!(held(running(None), lagging).unwrap(), "n3 has not caught up");
    }

    #[test]
    fn stopping_node_does_not_wait_when_waiting_cannot_preserve_a_quorum() {
        assert_eq!(held_by(["a", "b", "c"], Broken, running(None)), None, "the voter is broken");
        assert_eq!(held_by(["a", "b", "c"], Unreachable, Unreachable), None, "there is no quorum");
        assert_eq!(held_by(["a", "a", "c"], Unreachable, running(Some(1))), None, "all nodes are stopping");
        assert!(held_by(["a", "a", "c"], Unreachable, running(None)).is_some(), "one node keeps running");
    }

    /// Applies the rule of `shutdown_wait` to node 1, which has ticket 5 and votes with `others` at one site.
    fn quorum_held_by(others: Vec<VoterState>, reachable: &[NodeId]) -> Option<String> {
        let voter = |id| NodeInfo { id, name: format!("n{id}"), site: "a".into(), address: String::new() };
        let groups = [(SHARD, (1..).take(others.len() + 1).map(voter).collect())].into();
        quorum_blocker((5, 1), &groups, &(2..).zip(others).collect(), |id| id == 1 || reachable.contains(&id))
    }

    #[test]
    fn shutdown_waits_for_a_quorum_even_if_all_nodes_are_stopping() {
        let held = |others| quorum_held_by(others, &[]);
        assert_eq!(held(vec![running(Some(5)), running(Some(6))]), None);
        assert_eq!(held(vec![running(Some(4)), running(Some(6))]).unwrap(), "n2 stops first");
        assert_eq!(held(vec![Unreachable, running(Some(6))]).unwrap(), "n2 is unreachable");
        assert_eq!(held(vec![Broken, running(None)]).unwrap(), "n2 is unreachable");
        assert_eq!(held(vec![Broken, running(None), running(None), running(None)]), None, "three of five stay");
        assert!(quorum_held_by(vec![Unreachable, Unreachable], &[3]).is_some(), "n3 only responded late");
    }

    #[test]
    fn shutdown_does_not_wait_for_a_quorum_that_cannot_be_kept() {
        for others in [vec![], vec![running(None)], vec![Unreachable, Broken]] {
            assert_eq!(quorum_held_by(others, &[]), None);
        }
    }

    #[test]
    fn new_ticket_is_higher_than_all_seen_tickets() {
        let tickets = Tickets::default();
        assert_eq!((tickets.exchange(7), tickets.exchange(3)), (None, None));
        assert_eq!((tickets.draw(), tickets.exchange(20), tickets.draw()), (8, Some(8), 8));
    }
}
