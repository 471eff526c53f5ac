//! Nodes that are told to stop take turns, so that two offices which roll at once take no two voters of a shard away.
//!
//! Each draws a ticket above all that it has heard of, and asks those that it votes with until none has a lower one, is
//! away, or lags (Ricart and Agrawala's mutual exclusion). No leader keeps the turn: the leader of meta would forget it
//! when it stops itself, and an office that is cut off has none.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use futures_util::future::join_all;
use hansard_domain::{NodeId, ShardId};
use hansard_proto::{cluster::v1 as wire, convert::bytes};
use tokio::time::{sleep, timeout};
use tonic::Code;

use crate::{discovery::readiness::BEHIND, member::ClusterMember, raft::NodeInfo, shard::Replica, sync::Mutex};

/// How long a node that is away holds others up. After that it is broken, not restarting, and waiting does not help.
const TURN: Duration = Duration::from_secs(300);
/// How long an answer may take.
const ANSWER: Duration = Duration::from_secs(2);
/// Between two rounds of questions.
const PAUSE: Duration = Duration::from_millis(250);

/// This node's place in the line of those that are to stop.
#[derive(Default)]
pub(crate) struct Tickets(Mutex<Numbers>);

#[derive(Default)]
struct Numbers {
    /// The highest ticket that another node has shown.
    highest: u64,
    /// Kept until the process ends.
    own: Option<u64>,
}

impl Tickets {
    fn draw(&self) -> u64 {
        let mut numbers = self.0.lock();
        let next = numbers.highest.saturating_add(1);
        *numbers.own.get_or_insert(next)
    }

    /// Notes another node's ticket and returns this one's. Who is told of none is thus ahead of any later one.
    fn exchange(&self, shown: u64) -> Option<u64> {
        let mut numbers = self.0.lock();
        numbers.highest = numbers.highest.max(shown);
        numbers.own
    }
}

/// How another voter stands.
enum Standing {
    /// It answers.
    Running { ticket: Option<u64>, caught_up: BTreeSet<ShardId> },
    /// It is silent, and its turn is not over.
    Away,
    /// It has been silent for longer than a turn.
    Broken,
}

/// The voters of each group in which this node votes, itself included.
type Groups = BTreeMap<ShardId, Vec<NodeInfo>>;

/// Returns when this node may stop, or after `drain_wait` of its configuration. It serves and votes meanwhile.
pub(crate) async fn wait(node: &ClusterMember, tickets: &Tickets) {
    if node.config.drain_wait.is_zero() {
        return;
    }
    let ticket = tickets.draw();
    let mut logged = String::new();
    let turn = async {
        loop {
            let groups = groups(node);
            let others = groups.values().flatten().map(|voter| voter.id).filter(|id| *id != node.local.id);
            let others: BTreeSet<NodeId> = others.collect();
            let standings = join_all(others.iter().map(|id| ask(node, *id, ticket, &groups))).await;
            let standings = others.into_iter().zip(standings).collect();
            let Some(why) = obstacle((ticket, node.local.id), &groups, &standings) else { return };
            if why != logged {
                tracing::info!(why, "waiting for this node's turn to stop");
                logged = why;
            }
            sleep(PAUSE).await;
        }
    };
    if timeout(node.config.drain_wait, turn).await.is_err() {
        tracing::warn!(why = logged, "stopping out of turn: shards may be unavailable until a voter returns");
    }
}

/// Answers a node that waits for its turn.
pub(crate) fn answer(node: &ClusterMember, tickets: &Tickets, shown: u64) -> wire::AskTurnResponse {
    let follows = |replica: &Replica| replica.leadership().borrow().leader.is_some() && !replica.is_behind(BEHIND);
    wire::AskTurnResponse {
        node: node.local.id,
        ticket: tickets.exchange(shown),
        caught_up: replicas(node).filter(follows).map(|replica| bytes(replica.id())).collect(),
    }
}

fn replicas(node: &ClusterMember) -> impl Iterator<Item = Replica> {
    node.host.shards().into_iter().filter_map(|shard| node.host.replica(shard))
}

fn groups(node: &ClusterMember) -> Groups {
    let groups = replicas(node).map(|replica| (replica.id(), replica.status().voters));
    groups.filter(|(_, voters)| voters.iter().any(|voter| voter.id == node.local.id)).collect()
}

async fn ask(node: &ClusterMember, other: NodeId, ticket: u64, groups: &Groups) -> Standing {
    let silent = || if node.registry.heard_within(other, TURN) { Standing::Away } else { Standing::Broken };
    let client = node.lookup(other).and_then(|info| node.peer_clients.client(&info.address).ok());
    let Some(mut client) = client else { return silent() };
    let request = wire::AskTurnRequest { cluster: node.binding.to_wire(), ticket };
    match timeout(ANSWER, client.ask_turn(request)).await {
        Ok(Ok(answer)) if answer.get_ref().node == other => {
            let answer = answer.into_inner();
            let caught_up = answer.caught_up.iter().filter_map(|shard| ShardId::from_slice(shard).ok()).collect();
            Standing::Running { ticket: answer.ticket, caught_up }
        }
        // All that is known of an earlier release is that it runs.
        Ok(Err(status)) if status.code() == Code::Unimplemented => {
            Standing::Running { ticket: None, caught_up: groups.keys().copied().collect() }
        }
        _ => silent(),
    }
}

/// Why the node with this ticket and id should not stop now. Of equal tickets the lower id goes first.
fn obstacle(own: (u64, NodeId), groups: &Groups, others: &BTreeMap<NodeId, Standing>) -> Option<String> {
    if all_stop(groups, others) {
        return None;
    }
    let runs = |voter: &&NodeInfo| others.get(&voter.id).is_none_or(|other| matches!(other, Standing::Running { .. }));
    // A group without a quorum has nothing to lose.
    let mut working = groups.iter().filter(|(_, voters)| voters.iter().filter(runs).count() > voters.len() / 2);
    working.find_map(|(shard, voters)| {
        voters.iter().find_map(|voter| {
            let what = match others.get(&voter.id)? {
                Standing::Running { ticket: Some(ticket), .. } if (*ticket, voter.id) < own => "stops first",
                Standing::Running { caught_up, .. } if !caught_up.contains(shard) => "has not caught up",
                Standing::Away => "is unreachable",
                Standing::Running { .. } | Standing::Broken => return None,
            };
            Some(format!("{} {what}", voter.name))
        })
    })
}

/// Whether the whole cluster is being stopped: nobody stays. With one node a site that proves nothing, since rollouts
/// that begin at all sites at once look the same.
fn all_stop(groups: &Groups, others: &BTreeMap<NodeId, Standing>) -> bool {
    let is_broken = |id| matches!(others.get(id), Some(Standing::Broken));
    let voters = groups.values().flatten().filter(|voter| !is_broken(&voter.id));
    let sites: BTreeMap<NodeId, &str> = voters.map(|voter| (voter.id, voter.site.as_str())).collect();
    let shares_a_site = sites.values().collect::<BTreeSet<_>>().len() < sites.len();
    shares_a_site && !others.values().any(|other| matches!(other, Standing::Running { ticket: None, .. }))
}

#[cfg(test)]
mod tests {
    use super::{Standing::*, *};

    const SHARD: ShardId = ShardId::META;

    fn running(ticket: Option<u64>) -> Standing {
        Running { ticket, caught_up: [SHARD].into() }
    }

    /// What holds up node 2 with ticket 5, which votes with nodes 1 and 3.
    fn held_by(sites: [&str; 3], first: Standing, third: Standing) -> Option<String> {
        let voter = |(id, site): (u64, &str)| NodeInfo {
            id,
            name: format!("n{id}"),
            site: site.into(),
            address: String::new(),
        };
        let groups = [(SHARD, (1..).zip(sites).map(voter).collect())].into();
        obstacle((5, 2), &groups, &[(1, first), (3, third)].into())
    }

    #[test]
    fn a_node_waits_for_earlier_tickets_and_for_voters_that_are_not_back() {
        let held = |first, third| held_by(["a", "b", "c"], first, third);
        assert_eq!(held(running(None), running(None)), None);
        assert_eq!(held(running(Some(6)), running(Some(5))), None);
        assert_eq!(held(running(Some(5)), running(None)).unwrap(), "n1 stops first");
        assert_eq!(held(running(Some(6)), running(Some(4))).unwrap(), "n3 stops first");
        assert_eq!(held(Away, running(Some(6))).unwrap(), "n1 is unreachable");
        let lagging = Running { ticket: None, caught_up: BTreeSet::new() };
        assert_eq!(held(running(None), lagging).unwrap(), "n3 has not caught up");
    }

    #[test]
    fn nobody_waits_where_it_does_not_help() {
        assert_eq!(held_by(["a", "b", "c"], Broken, running(None)), None, "its turn is over");
        assert_eq!(held_by(["a", "b", "c"], Away, Away), None, "there is no quorum");
        assert_eq!(held_by(["a", "a", "c"], Away, running(Some(1))), None, "all stop");
        assert!(held_by(["a", "a", "c"], Away, running(None)).is_some(), "one stays");
    }

    #[test]
    fn a_ticket_is_behind_all_that_were_shown() {
        let tickets = Tickets::default();
        assert_eq!((tickets.exchange(7), tickets.exchange(3)), (None, None));
        assert_eq!((tickets.draw(), tickets.exchange(20), tickets.draw()), (8, Some(8), 8));
    }
}
