use super::*;
use crate::meta::Node;

fn info(id: NodeId, site: &str) -> NodeInfo {
    NodeInfo { id, name: format!("node{id}"), site: site.to_owned(), address: format!("host{id}:1") }
}

pub(super) fn view(nodes: &[(NodeId, &str, NodeState)], shards: usize) -> MetaView {
    let active = nodes.iter().filter(|(.., state)| *state != NodeState::Standby);
    let infos: Vec<_> = active.map(|(id, site, _)| info(*id, site)).collect();
    let mut places = initial(&infos, shards + 1).into_iter().zip(0u8..);
    let mut place = || {
        let (voters, at) = places.next().expect("one placement per shard");
        ShardPlace::new(ShardId::from_bytes([at; 16]), &voters)
    };
    let meta = Some(place());
    let shards = (0..shards).map(|_| place()).collect();
    let nodes =
        nodes.iter().map(|(id, site, state)| (*id, Node { info: info(*id, site), state: *state, key: None })).collect();
    MetaView { meta, shards, nodes, ..MetaView::default() }
}

pub(super) fn apply_step(view: &mut MetaView, step: &Step) {
    if let Step::Retire(node) = *step {
        assert!(view.places().all(|place| !place.has_replica(node)));
        view.nodes.get_mut(&node).expect("a known node").state = NodeState::Decommissioned;
        return;
    }
    let after = step.place_after(view, |_| true).expect("a known shard");
    assert!(!after.voters.is_empty(), "a shard keeps a voter");
    let place = view.meta.iter_mut().chain(&mut view.shards).find(|place| place.shard == after.shard);
    *place.expect("a known shard") = after.clone();
}

fn settle(view: &mut MetaView) -> usize {
    for steps in 0..1_000 {
        match next_step(view, |_| true) {
            Some(step) => apply_step(view, &step),
            None => return steps,
        }
    }
    panic!("never settles");
}

fn spread_of(view: &MetaView) -> usize {
    let counts: Vec<_> = active(view).map(|id| view.voters_on(id)).collect();
    counts.iter().max().expect("nodes") - counts.iter().min().expect("nodes")
}

use NodeState::{Active, Decommissioned, Decommissioning, Standby};

#[test]
fn three_sites_get_one_voter_each_and_leaders_are_balanced() {
    let nodes = [info(11, "boston"), info(22, "denver"), info(33, "bangalore")];
    let places = initial(&nodes, 12);
    for id in [11, 22, 33] {
        assert_eq!(places.iter().filter(|voters| voters[0] == id).count(), 4);
        assert!(places.iter().all(|voters| voters.contains(&id)));
    }
}

#[test]
fn voters_are_spread_over_sites_before_nodes() {
    let sites = ["a", "a", "a", "b", "c"];
    let nodes: Vec<_> = (1..).zip(sites).map(|(id, site)| info(id, site)).collect();
    for voters in initial(&nodes, 30) {
        let mut sites: Vec<_> = voters.iter().map(|v| sites[*v as usize - 1]).collect();
        sites.sort_unstable();
        assert_eq!(sites, ["a", "b", "c"]);
    }
    assert_eq!(initial(&nodes[..1], 2), [[1], [1]]);
}

#[test]
fn initial_placement_needs_no_rebalancing() {
    let mut view = view(&[(1, "a", Active), (2, "b", Active), (3, "c", Active)], 12);
    assert_eq!(settle(&mut view), 0);
}

#[test]
fn standby_node_gets_replicas_only_after_activation() {
    let mut view = view(&[(1, "a", Active), (2, "b", Active), (3, "c", Active), (4, "a", Standby)], 12);
    assert_eq!(settle(&mut view), 0);
    view.nodes.get_mut(&4).expect("node 4").state = Active;
    settle(&mut view);
    assert!(view.voters_on(4) > 0);
    for place in view.places() {
        assert!(place.voters.iter().all(|v| own_misfit(&view, place, *v) == 0), "{place:?}");
    }
}

#[test]
fn replica_counts_in_one_site_differ_by_at_most_one() {
    let mut view =
        view(&[(1, "a", Active), (2, "a", Active), (3, "a", Active), (4, "a", Standby), (5, "a", Standby)], 12);
    for id in [4, 5] {
        view.nodes.get_mut(&id).expect("known").state = Active;
        settle(&mut view);
        assert!(spread_of(&view) <= 1);
    }
}

#[test]
fn decommissioning_node_is_emptied_and_retired() {
    let mut view = view(&[(1, "a", Active), (2, "b", Active), (3, "c", Decommissioning), (4, "c", Active)], 12);
    settle(&mut view);
    assert_eq!(view.nodes[&3].state, Decommissioned);
    assert!(view.places().all(|place| place.voters.len() == 3));
}

#[test]
fn decommissioning_node_without_replacement_is_emptied() {
    let mut view = view(&[(1, "a", Active), (2, "b", Active), (3, "c", Decommissioning)], 12);
    settle(&mut view);
    assert_eq!(view.nodes[&3].state, Decommissioned);
    assert!(view.places().all(|place| place.voters.len() == 2));
}

#[test]
fn decommissioning_waits_for_unreachable_replacement() {
    let mut view = view(&[(1, "a", Active), (2, "b", Active), (3, "c", Decommissioning), (4, "c", Active)], 2);
    for place in view.meta.iter_mut().chain(&mut view.shards) {
        place.voters = vec![1, 2, 3];
    }
    assert_eq!(next_step(&view, |id| id != 4), None);
    let back = next_step(&view, |_| true);
    assert!(matches!(back, Some(Step::MoveReplica { from: 3, to: 4, .. })), "{back:?}");
}

#[test]
fn voter_is_not_removed_if_rest_lack_quorum() {
    let mut view = view(&[(1, "a", Active), (2, "b", Decommissioning), (3, "c", Decommissioning)], 2);
    for place in view.meta.iter_mut().chain(&mut view.shards) {
        place.voters = vec![1, 2, 3];
    }
    let lost = |id| id != 3;
    for _ in 0..3 {
        let step = next_step(&view, lost).expect("the unreachable node is removed first");
        assert!(matches!(step, Step::RemoveReplica { from: 3, .. }), "{step:?}");
        apply_step(&mut view, &step);
    }
    assert_eq!(next_step(&view, lost), Some(Step::Retire(3)));
    for place in view.meta.iter_mut().chain(&mut view.shards) {
        place.voters = vec![1, 2, 3];
    }
    view.nodes.get_mut(&3).expect("known").state = Active;
    assert_eq!(next_step(&view, lost), None, "nodes 1 and 3 have no quorum while 3 is unreachable");
}

#[test]
fn leaders_are_handed_over_until_they_are_balanced() {
    let view = view(&[(1, "a", Active), (2, "b", Active), (3, "c", Active)], 11);
    let mut leaders: BTreeMap<_, _> = view.places().map(|place| (place.shard, 1)).collect();
    assert_eq!(next_handover(&view, &leaders, |id| id == 1), None);
    for _ in 0..8 {
        let (shard, to) = next_handover(&view, &leaders, |_| true).expect("not balanced yet");
        leaders.insert(shard, to);
    }
    assert_eq!(next_handover(&view, &leaders, |_| true), None);
    assert!([1, 2, 3].iter().all(|id| leaders.values().filter(|l| *l == id).count() == 4));
}

#[test]
fn meta_voters_do_not_count_towards_node_load() {
    let nodes = [(1, "boston", Active), (2, "denver", Active), (3, "bangalore", Active), (4, "boston", Active)];
    let mut view = view(&nodes, 1);
    for (here, there) in [(1, 4), (4, 1)] {
        view.shards[0].voters = vec![here, 2, 3];
        for meta in [here, there] {
            view.meta.as_mut().expect("the view has meta").voters = vec![meta, 2, 3];
            assert_eq!(next_step(&view, |_| true), None);
        }
    }
}

// Promise moves-are-online.
#[test]
fn balancer_does_not_undo_operator_leader_moves() {
    let mut view = view(&[(1, "a", Active), (2, "b", Active), (3, "c", Active)], 12);
    let mut leaders: BTreeMap<_, _> = view.places().map(|place| (place.shard, place.voters[0])).collect();
    for place in view.meta.iter_mut().chain(&mut view.shards) {
        if leaders[&place.shard] == 1 {
            leaders.insert(place.shard, 2);
            place.orders.lead = Some(Shift { from: 1, to: 2 });
        }
    }
    assert_eq!(next_handover(&view, &leaders, |_| true), None, "node 1 gets no other leaderships instead");
    let led_by = |leaders: &BTreeMap<ShardId, NodeId>, id| leaders.values().filter(|leader| **leader == id).count();
    assert_eq!(led_by(&leaders, 1), 0);

    // While node 2 is down, the others lead its shards. Node 3 gets those that node 1 was relieved of.
    let settle = |leaders: &mut BTreeMap<ShardId, NodeId>, up: &dyn Fn(NodeId) -> bool| {
        for _ in 0..100 {
            let Some((shard, to)) = next_handover(&view, leaders, up) else { return };
            leaders.insert(shard, to);
        }
        panic!("never settles");
    };
    leaders.values_mut().filter(|leader| **leader == 2).for_each(|leader| *leader = 1);
    settle(&mut leaders, &|id| id != 2);
    assert_eq!(led_by(&leaders, 2), 0);
    for place in view.places().filter(|place| place.orders.lead.is_some()) {
        assert_eq!(leaders[&place.shard], 3);
    }
    // If the relieved node is the only one left, it leads all shards.
    leaders.values_mut().for_each(|leader| *leader = 1);
    settle(&mut leaders, &|id| id == 1);
    assert_eq!(led_by(&leaders, 1), 13);
    settle(&mut leaders, &|_| true);
    for place in view.places().filter(|place| place.orders.lead.is_some()) {
        assert_eq!(leaders[&place.shard], 2, "node 2 leads its assigned shards again");
    }
}

#[test]
fn relieved_node_hands_back_leaderships_won_during_outage() {
    let mut view = view(&[(1, "a", Active), (2, "b", Active), (3, "c", Active)], 12);
    let shards: Vec<ShardId> = view.places().map(|place| place.shard).collect();
    for place in view.meta.iter_mut().chain(&mut view.shards).take(4) {
        place.orders.lead = Some(Shift { from: 1, to: 2 });
    }
    let settle = |leaders: &mut BTreeMap<ShardId, NodeId>, up: &dyn Fn(NodeId) -> bool| {
        for _ in 0..100 {
            let Some((shard, to)) = next_handover(&view, leaders, up) else { return };
            leaders.insert(shard, to);
        }
        panic!("never settles");
    };
    // Node 2 has failed, and elections have given node 1 any number of shards.
    for won in 0..=shards.len() {
        let elected = shards.iter().rev().enumerate().map(|(at, shard)| (*shard, if at < won { 1 } else { 3 }));
        let (mut while_away, mut when_back): (BTreeMap<_, _>, BTreeMap<_, _>) =
            (elected.clone().collect(), elected.collect());
        settle(&mut while_away, &|id| id != 2);
        settle(&mut when_back, &|_| true);
        assert!(while_away.values().chain(when_back.values()).all(|leader| *leader != 1), "of {won}");
    }
}

// Promise moves-are-online.
#[test]
fn operator_moved_replica_stays_until_node_is_decommissioned() {
    let nodes = [(1, "boston", Active), (2, "denver", Active), (3, "bangalore", Active), (4, "bangalore", Active)];
    let mut view = view(&nodes, 8);
    settle(&mut view);
    let place =
        view.shards.iter_mut().find(|place| !place.voters.contains(&4)).expect("a shard without a voter on node 4");
    let shard = place.shard;
    place.voters = vec![2, 3, 4];
    place.orders.votes = vec![Shift { from: 1, to: 4 }];
    assert_eq!(
        next_step(&view, |_| true),
        None,
        "the operator's two voters in one office stay, and no other replica moves"
    );
    view.nodes.get_mut(&4).expect("known").state = Decommissioning;
    settle(&mut view);
    assert_eq!(view.nodes[&4].state, Decommissioned);
    assert_eq!(view.place(shard).expect("known").voters.len(), 3);
}
