//! Determines the leader of each shard. A node uses its own replica if it has one, and otherwise the leaders' `Greet`
//! responses. All nodes thus see the same leaders, and balancing does not move leadership back and forth.

use std::collections::BTreeMap;

use hansard_domain::{NodeId, ShardId};

use crate::{links::DirectoryHub, member::ClusterMember};

/// The term and leader of each shard.
pub(crate) type Leaders = BTreeMap<ShardId, (u64, NodeId)>;

pub(crate) fn leaders(node: &ClusterMember, directory: &DirectoryHub) -> Leaders {
    let Some(view) = node.view() else { return Leaders::new() };
    let others = view.nodes.keys().filter(|id| **id != node.local.id && node.reachable(**id));
    let reported = others.flat_map(|id| node.registry.leads(*id).into_iter().map(|(shard, term)| (shard, term, *id)));
    // A replica that has moved away stays open for a while, but no longer learns of new leaders.
    let votes = |shard| view.place(shard).is_some_and(|place| place.voters.contains(&node.local.id));
    let mut leaders = merge(directory.leaders(), reported, |shard| votes(shard) && node.host.replica(shard).is_some());
    leaders.retain(|shard, _| view.places().any(|place| place.shard == *shard));
    leaders
}

/// Merges the leaders that the local replicas know (`local`) with the shards that other nodes report to lead
/// (`reported`). The newest term wins, except that the local voter of a `hosted` shard takes precedence.
fn merge(
    local: Leaders,
    reported: impl Iterator<Item = (ShardId, u64, NodeId)>,
    hosted: impl Fn(ShardId) -> bool,
) -> Leaders {
    let mut newest = local;
    for (shard, term, leader) in reported.filter(|(shard, ..)| !hosted(*shard)) {
        if newest.get(&shard).is_none_or(|(known, _)| term > *known) {
            newest.insert(shard, (term, leader));
        }
    }
    newest
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shard(number: u8) -> ShardId {
        ShardId::from_bytes([number; 16])
    }

    // Promise moves-are-online: Balancing never moves leadership back and forth, however many nodes there are.
    /// Node 1 has replicas of shards 1 and 2, node 2 of 1 and 3, and shard 4 is elsewhere.
    #[test]
    fn nodes_that_know_different_shards_see_the_same_leaders() {
        let leads = [(shard(1), 5, 1), (shard(2), 5, 1), (shard(3), 5, 2), (shard(4), 5, 3)];
        let seen = |me: NodeId, hosted: [u8; 2]| {
            let here = |shard: ShardId| hosted.contains(&shard.as_bytes()[0]);
            let local =
                leads.iter().filter(|(shard, ..)| here(*shard)).map(|(shard, term, leader)| (*shard, (*term, *leader)));
            let reported = leads.into_iter().filter(|(.., leader)| *leader != me);
            merge(local.collect(), reported, here)
        };
        assert_eq!(seen(1, [1, 2]), seen(2, [1, 3]));
        assert_eq!(seen(1, [1, 2]), leads.map(|(shard, term, leader)| (shard, (term, leader))).into());
    }

    #[test]
    fn leader_with_newest_term_is_trusted_unless_shard_has_local_voter() {
        let reported = [(shard(1), 4, 1), (shard(1), 6, 3), (shard(1), 5, 2), (shard(2), 4, 1)];
        let here = |hosted: ShardId| hosted == shard(2);
        assert_eq!(
            merge(BTreeMap::new(), reported.into_iter(), here),
            [(shard(1), (6, 3))].into(),
            "shard 2 is electing"
        );
        let moved_away = [(shard(1), (4, 1)), (shard(2), (3, 2))];
        let known = [(shard(1), (6, 3)), (shard(2), (3, 2))].into();
        assert_eq!(
            merge(moved_away.into(), reported.into_iter(), here),
            known,
            "a removed replica of shard 1 has a stale leader"
        );
        let local = [(shard(2), (3, 2))];
        assert_eq!(merge(local.into(), reported.into_iter(), here), [(shard(1), (6, 3)), (shard(2), (3, 2))].into());
    }
}
