//! Makes stopping nodes take turns, so that simultaneous rolling restarts in two offices do not take down two voters of
//! one shard.
//!
//! Each node draws a ticket higher than all tickets it has seen. It then polls the other voters of its shards until
//! none has a lower ticket, is unreachable, or lags (Ricart and Agrawala's mutual exclusion). No leader coordinates the
//! turns: the leader of `meta` would lose that state when it stops, and an isolated office has no such leader.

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

/// Waits until it is this node's turn to stop, for at most the configured `drain_wait`. The node keeps serving and
/// voting meanwhile.
pub(crate) async fn wait(node: &ClusterMember, tickets: &Tickets) {
    if node.config.drain_wait.is_zero() {
        return;
    }
    let ticket = tickets.draw();
    let mut logged = String::new();
    let turn = async {
        loop {
            let groups = groups(node);
            let states = poll_voters(node, ticket, &groups).await;
            let Some(why) = blocker((ticket, node.local.id), &groups, &states) else { return };
            if why != logged {
                tracing::info!(why, "waiting for this node's turn to stop");
                logged = why;
            }
            sleep(POLL_INTERVAL).await;
        }
    };
    if timeout(node.config.drain_wait, turn).await.is_err() {
        tracing::warn!(why = logged, "stopping out of turn: shards may be unavailable until a voter returns");
    }
}

/// Draws a ticket, and returns a shard that would have no quorum if this node stopped now.
pub(crate) async fn dependent_shard(node: &ClusterMember, tickets: &Tickets) -> Option<ShardId> {
    let (own, groups) = (tickets.draw(), groups(node));
    let states = poll_voters(node, own, &groups).await;
    let stays = |shard: &ShardId, id: NodeId| match states.get(&id) {
        Some(VoterState::Running { ticket, caught_up }) => {
            caught_up.contains(shard) && ticket.is_none_or(|ticket| (ticket, id) > (own, node.local.id))
        }
        _ => false,
    };
    groups.iter().find_map(|(shard, voters)| {
        (voters.iter().filter(|voter| stays(shard, voter.id)).count() <= voters.len() / 2).then_some(*shard)
    })
}

async fn poll_voters(node: &ClusterMember, ticket: u64, groups: &Groups) -> BTreeMap<NodeId, VoterState> {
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

/// Returns the reason why the node with this ticket and id must not stop now, if any. For equal tickets, the lower id
/// goes first.
fn blocker(own: (u64, NodeId), groups: &Groups, others: &BTreeMap<NodeId, VoterState>) -> Option<String> {
    if is_cluster_stopping(groups, others) {
        return None;
    }
    let runs =
        |voter: &&NodeInfo| others.get(&voter.id).is_none_or(|other| matches!(other, VoterState::Running { .. }));
    // Skip groups that have already lost their quorum, since stopping cannot harm them.
    let mut working = groups.iter().filter(|(_, voters)| voters.iter().filter(runs).count() > voters.len() / 2);
    working.find_map(|(shard, voters)| {
        voters.iter().find_map(|voter| {
            let what = match others.get(&voter.id)? {
                VoterState::Running { ticket: Some(ticket), .. } if (*ticket, voter.id) < own => "stops first",
                VoterState::Running { caught_up, .. } if !caught_up.contains(shard) => "has not caught up",
                VoterState::Unreachable => "is unreachable",
                VoterState::Running { .. } | VoterState::Broken => return None,
            };
            Some(format!("{} {what}", voter.name))
        })
    })
}

/// Whether the whole cluster is being stopped. Returns `false` if each site has only one node, since rolling restarts
/// that begin at all sites at once look the same.
fn is_cluster_stopping(groups: &Groups, others: &BTreeMap<NodeId, VoterState>) -> bool {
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

    #[test]
    fn new_ticket_is_higher_than_all_seen_tickets() {
        let tickets = Tickets::default();
        assert_eq!((tickets.exchange(7), tickets.exchange(3)), (None, None));
        assert_eq!((tickets.draw(), tickets.exchange(20), tickets.draw()), (8, Some(8), 8));
    }
}
