//! Chooses the voters of the `meta` group: a few nodes, spread over sites. All other nodes are learners.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use hansard_domain::{
    ShardId,
    limits::MAX_VOTERS,
    meta::{MetaAction, MetaView},
    placement::durability::meta_seats,
};
use hansard_proto::{cluster::v1 as wire, convert::bytes};

use super::steps;
use crate::{
    member::{ClusterMember, info_of},
    meta,
    raft::NodeInfo,
    shard::{MembershipError, MetaShard},
};

/// More than enough additions and removals to replace every voter.
const MAX_STEPS: usize = 4 * MAX_VOTERS + 1;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Candidate {
    pub(super) id: u64,
    pub(super) site: String,
}

/// Returns the voters that `meta` should have now, or `None` if it has them. They replace the present voters in one
/// joint change. Adding and removing them in turn would pass through even numbers, of which one site can hold half.
fn target_voters(
    active: &[Candidate],
    voters: &BTreeSet<u64>,
    leader: u64,
    is_ready: impl Fn(u64) -> bool,
) -> Option<BTreeSet<u64>> {
    let steps = std::iter::successors(Some(voters.clone()), |voters| next_voters(active, voters, leader, &is_ready));
    let target = steps.take(MAX_STEPS).last()?;
    let lacks_fifth = (voters.len(), target.len()) == (3, 4) && voters.is_subset(&target);
    (target != *voters && !lacks_fifth).then_some(target)
}

/// Returns the next voters of `meta`, with at most one voter added or removed, or `None` if nothing should change now.
/// `active` are the eligible nodes, and `leader` stays a voter. `is_ready` returns whether a node is reachable and, if
/// it does not vote yet, caught up. A removal must leave a responsive majority. Otherwise the change could neither
/// complete nor be undone, and `meta` would stay leaderless.
fn next_voters(
    active: &[Candidate],
    voters: &BTreeSet<u64>,
    leader: u64,
    is_ready: impl Fn(u64) -> bool,
) -> Option<BTreeSet<u64>> {
    let nodes: BTreeMap<u64, &Candidate> = active.iter().map(|node| (node.id, node)).collect();
    let mut seated: BTreeMap<&str, usize> = BTreeMap::new();
    for voter in voters.iter().filter_map(|id| nodes.get(id)) {
        *seated.entry(&voter.site).or_default() += 1;
    }
    let at = |site: &str| seated.get(site).copied().unwrap_or(0);
    let seats = meta_seats(active.iter().map(|node| node.site.as_str()));
    let best = active
        .iter()
        .filter(|node| is_ready(node.id) && !voters.contains(&node.id))
        .min_by_key(|node| (at(&node.site), node.id));
    let with = |add: u64| voters.iter().copied().chain([add]).collect();
    let without = |gone: u64| -> BTreeSet<u64> { voters.iter().copied().filter(|id| *id != gone).collect() };
    if let Some(best) = best.filter(|_| voters.len() < seats || voters.iter().any(|id| !nodes.contains_key(id)))
        && voters.len() <= seats
    {
        return Some(with(best.id));
    }
    let others = || voters.iter().copied().filter(|id| *id != leader);
    if let Some(gone) = others().filter(|id| !nodes.contains_key(id)).min_by_key(|id| is_ready(*id)) {
        // Wait for an unreachable successor rather than shrink: with two voters, losing one more disk loses the quorum.
        let spare = active.iter().any(|node| !voters.contains(&node.id));
        let left = (voters.len() > seats || !spare).then(|| without(gone));
        return left.filter(|left| has_quorum(left, is_ready));
    }
    let voters_at_site = |id: u64| nodes.get(&id).map_or(0, |node| at(&node.site));
    if voters.len() > seats {
        let gone = others().min_by_key(|id| (is_ready(*id), Reverse((voters_at_site(*id), *id))));
        return gone.map(without).filter(|left| has_quorum(left, is_ready));
    }
    let max_per_site = others().map(voters_at_site).max().unwrap_or(0);
    best.filter(|best| max_per_site > at(&best.site) + 1).map(|best| with(best.id))
}

fn has_quorum(voters: &BTreeSet<u64>, is_ready: impl Fn(u64) -> bool) -> bool {
    voters.iter().filter(|id| is_ready(**id)).count() > voters.len() / 2
}

/// Whether a node is reachable and, if it does not vote yet, caught up. A lagging new voter could stall meta.
fn is_ready(node: &ClusterMember, meta: &MetaShard, voters: &BTreeSet<u64>, id: u64) -> bool {
    node.reachable(id) && (voters.contains(&id) || meta.keeps_up(id))
}

/// Takes one step towards the target membership of `meta`. Returns whether anything changed.
pub(super) async fn step(node: &ClusterMember, meta: &MetaShard, view: &MetaView) -> Result<bool, String> {
    if meta.is_joint() {
        meta.finish_change().await.map_err(|error| error.to_string())?;
        return Ok(true);
    }
    let status = meta.status();
    let voters: BTreeSet<u64> = status.voters.iter().map(|voter| voter.id).collect();
    let learners: BTreeSet<u64> = status.learners.iter().map(|learner| learner.id).collect();
    for (&id, row) in view.nodes.iter().filter(|(_, row)| meta::is_present(row)) {
        if !voters.contains(&id) && !learners.contains(&id) && node.reachable(id) {
            let info = info_of(row);
            let request = wire::HostShardRequest { shard: bytes(ShardId::META), cluster: node.binding.to_wire() };
            node.peer_clients.host_shard(&info, request).await?;
            meta.add_observer(info).await.map_err(|error| error.to_string())?;
            return Ok(true);
        }
    }
    for id in &learners {
        if !view.nodes.get(id).is_some_and(meta::is_present) {
            meta.remove_observer(*id).await.map_err(|error| error.to_string())?;
            return Ok(true);
        }
    }
    let is_ready = |id| is_ready(node, meta, &voters, id);
    let active: Vec<Candidate> =
        steps::active(view).map(|row| Candidate { id: row.info.id, site: row.info.site.clone() }).collect();
    if !active.iter().any(|candidate| candidate.id == node.local.id)
        && let Some(successor) =
            active.iter().find(|candidate| is_ready(candidate.id) && meta.may_hand_over(candidate.id).is_ok())
    {
        meta.transfer_leader(successor.id).await.map_err(|error| error.to_string())?;
        return Ok(true);
    }
    let Some(next) = target_voters(&active, &voters, node.local.id, is_ready) else {
        return record_voters(node, view, &voters).await;
    };
    tracing::info!(from = ?voters, to = ?next, "changing the voters of meta");
    meta.set_voters(next).await.map_err(|error| error.to_string())?;
    Ok(true)
}

/// Records the actual voters of `meta` in its placement. Returns whether anything changed.
async fn record_voters(node: &ClusterMember, view: &MetaView, voters: &BTreeSet<u64>) -> Result<bool, String> {
    let Some(place) = &view.meta else { return Ok(false) };
    if voters.len() > MAX_VOTERS || place.voters.iter().copied().collect::<BTreeSet<_>>() == *voters {
        return Ok(false);
    }
    let (voters, epoch) = (voters.iter().copied().collect(), place.epoch + 1);
    super::controller::propose_action(node, MetaAction::SetPlacement { shard: ShardId::META, voters, epoch }).await?;
    Ok(true)
}

/// Changes the voters of `meta` to these nodes, all of which are already members. Returns `false` if this node first
/// had to transfer leadership to one of them, which must then finish the change.
pub(super) async fn move_meta(
    node: &ClusterMember,
    meta: &MetaShard,
    view: &MetaView,
    voters: &[u64],
) -> Result<bool, String> {
    if !voters.contains(&node.local.id) {
        let status = meta.status();
        let takes_over = |voter: &&NodeInfo| {
            voters.contains(&voter.id) && node.reachable(voter.id) && meta.may_hand_over(voter.id).is_ok()
        };
        let successor =
            status.voters.iter().find(takes_over).ok_or("no remaining voter is reachable and up to date")?;
        return meta.transfer_leader(successor.id).await.map(|()| false).map_err(|error| error.to_string());
    }
    let voters: BTreeSet<u64> = voters.iter().copied().collect();
    let now: BTreeSet<u64> = meta.status().voters.iter().map(|voter| voter.id).collect();
    let is_ready = |id| is_ready(node, meta, &now, id);
    if let Some(behind) = voters.difference(&now).find(|id| !is_ready(**id)) {
        return Err(MembershipError::Behind { node: *behind }.to_string());
    }
    if !has_quorum(&voters, is_ready) {
        return Err("too few of the remaining voters are reachable; start them and try again".to_owned());
    }
    meta.set_voters(voters.clone()).await.map_err(|error| error.to_string())?;
    record_voters(node, view, &voters).await.map(|_| true)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(sites: &[&str]) -> Vec<Candidate> {
        let candidate = |(at, site): (usize, &&str)| Candidate { id: at as u64 + 1, site: (*site).into() };
        sites.iter().enumerate().map(candidate).collect()
    }

    fn step(lost: &[u64], active: &[Candidate], voters: &[u64], leader: u64) -> Vec<u64> {
        let voters: BTreeSet<u64> = voters.iter().copied().collect();
        let next = next_voters(active, &voters, leader, |id| !lost.contains(&id));
        next.unwrap_or(voters).into_iter().collect()
    }

    fn settle(active: &[Candidate], voters: &[u64], leader: u64) -> Vec<u64> {
        settle_without(&[], active, voters, leader)
    }

    fn settle_without(lost: &[u64], active: &[Candidate], voters: &[u64], leader: u64) -> Vec<u64> {
        let mut voters: BTreeSet<u64> = voters.iter().copied().collect();
        for _ in 0..20 {
            match next_voters(active, &voters, leader, |id| !lost.contains(&id)) {
                Some(next) => {
                    assert!(next.symmetric_difference(&voters).count() == 1, "one voter changes at a time");
                    voters = next;
                }
                None => return voters.into_iter().collect(),
            }
        }
        panic!("the voters do not converge");
    }

    #[test]
    fn meta_has_three_or_five_voters_by_cluster_size() {
        assert_eq!(settle(&nodes(&["a", "b", "c", "a"]), &[1, 2, 3], 1), [1, 2, 3]);
        assert_eq!(settle(&nodes(&["a", "b", "c", "a", "b", "c"]), &[1, 2, 3], 1), [1, 2, 3, 4, 5]);
        assert_eq!(settle(&nodes(&["a", "b", "c"]), &[1], 1), [1, 2, 3]);
    }

    #[test]
    fn no_site_holds_half_of_the_votes_while_voters_are_added_or_replaced() {
        let mut active = nodes(&["a", "b", "c", "a", "b", "b"]);
        let target = |active: &[Candidate], voters| target_voters(active, &BTreeSet::from_iter(voters), 1, |_| true);
        assert_eq!(target(&active, 1..=3), Some([1, 2, 3, 4, 5].into()));
        assert_eq!(target(&active, 1..=5), None);
        assert_eq!(target_voters(&active, &[1, 2, 3].into(), 1, |id| id < 5), None, "a fourth voter waits for a fifth");
        active.remove(1);
        assert_eq!(target(&active, 1..=5), Some([1, 3, 4, 5, 6].into()));
    }

    #[test]
    fn meta_voters_are_spread_over_sites() {
        assert_eq!(settle(&nodes(&["a", "a", "a", "b", "c"])[..4], &[1, 2, 3], 1), [1, 2, 4]);
    }

    #[test]
    fn ineligible_voter_is_replaced_and_leader_is_kept() {
        let mut active = nodes(&["a", "b", "c", "b"]);
        active.remove(1);
        assert_eq!(settle(&active, &[1, 2, 3], 1), [1, 3, 4]);
        active.remove(2);
        assert_eq!(settle(&active, &[1, 2, 3], 3), [1, 3]);
    }

    #[test]
    fn leaving_voter_waits_for_unreachable_successor() {
        let mut active = nodes(&["a", "b", "c", "b"]);
        active.remove(1);
        assert_eq!(settle_without(&[4], &active, &[1, 2, 3], 1), [1, 2, 3]);
        assert_eq!(settle_without(&[4], &active, &[1, 2, 3, 4], 1), [1, 3, 4], "a surplus voter needs no successor");
        assert_eq!(settle(&active, &[1, 2, 3], 1), [1, 3, 4]);
        active.remove(2);
        assert_eq!(settle(&active, &[1, 2, 3], 1), [1, 3], "there is no other node");
    }

    #[test]
    fn unreachable_nodes_do_not_become_voters() {
        let active = nodes(&["a", "b", "c", "d", "e"]);
        assert_eq!(settle_without(&[5], &active, &[1, 2, 3], 1), [1, 2, 3, 4]);
    }

    #[test]
    fn unreachable_voter_is_removed_before_reachable_voter() {
        let all = nodes(&["a", "b", "c", "d"]);
        let active = [all[0].clone(), all[3].clone()];
        assert_eq!(settle_without(&[3, 4], &active, &[1, 2, 3], 1), [1, 2, 3], "both stay until 4 responds");
        assert_eq!(step(&[3], &active, &[1, 2, 3, 4], 1), [1, 2, 4]);
        assert_eq!(step(&[3], &all[..3], &[1, 2, 3], 1), [1, 2, 3], "a briefly unreachable voter stays");
        assert_eq!(step(&[3], &all, &[1, 2, 3, 4], 1), [1, 2, 4]);
        assert_eq!(settle_without(&[3], &active, &[1, 2, 3], 1), [1, 4]);
    }

    #[test]
    fn voter_needed_for_quorum_is_not_removed() {
        let all = nodes(&["a", "b", "c", "d", "e"]);
        let active = [all[0].clone(), all[2].clone()];
        assert_eq!(settle_without(&[3], &active, &[1, 2, 3], 1), [1, 2, 3], "1 and 3 would have no quorum");
        assert_eq!(step(&[2, 5], &all[..4], &[1, 2, 3, 4, 5], 1), [1, 2, 3, 4]);
        assert_eq!(step(&[2, 5], &all[..4], &[1, 2, 3, 4], 1), [1, 3, 4], "the unreachable node 2 is removed");
    }
}
