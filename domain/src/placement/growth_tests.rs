//! Tests of placement while nodes and shards are added, and of confined shards.

use super::tests::{apply_step, view};
use super::*;
use crate::limits::{MAX_NODES, MAX_SHARDS};
use crate::meta::NodeState::{Active, Decommissioned, Decommissioning};
use crate::meta::{Form, Home, Node, Office};

fn add_node(view: &mut MetaView, id: NodeId, site: &str) {
    let info = NodeInfo { id, name: format!("node{id}"), site: site.to_owned(), address: format!("host{id}:1") };
    view.nodes.insert(id, Node { info, state: Active, key: None });
}

fn add_forming(view: &mut MetaView, home: Option<Home>, confined: &[&str]) -> ShardId {
    let shard = ShardId::from_bytes(((1 + view.shards.len() + view.forming.len()) as u128).to_be_bytes());
    let confined = confined.iter().map(|site| (*site).to_owned()).collect();
    view.forming.insert(shard, ShardPlace { home, confined, ..ShardPlace::new(shard, &[]) });
    shard
}

/// Places and opens all forming shards.
fn open_all(view: &mut MetaView) {
    while let Some((shard, voters)) = next_placement(view, |_| true) {
        let place = view.forming.remove(&shard).expect("a forming shard");
        view.shards.push(ShardPlace { voters, ..place });
    }
    assert!(view.forming.is_empty());
}

/// Takes steps until there are none, and returns their number. No step may leave a shard's sites.
fn settle(view: &mut MetaView) -> usize {
    for steps in 0..1_000 {
        let Some(step) = next_step(view, |_| true) else { return steps };
        apply_step(view, &step);
        assert!(view.shards.iter().all(|place| place.replicas().all(|id| view.allows_node(place, id))), "{step:?}");
    }
    panic!("never settles");
}

fn three_sites() -> MetaView {
    view(&[(1, "a", Active), (2, "b", Active), (3, "c", Active)], 12)
}

// Promise moves-are-online.
#[test]
fn placement_settles_while_cluster_grows_to_its_limits() {
    let mut view = three_sites();
    for (nodes, shards) in [(12, 48), (96, 96), (MAX_NODES, MAX_SHARDS)] {
        let replicas_before = REPLICAS * view.shards.len();
        for id in view.nodes.len()..nodes {
            add_node(&mut view, id as NodeId + 1, ["a", "b", "c"][id % 3]);
        }
        for _ in view.shards.len()..shards {
            add_forming(&mut view, None, &[]);
        }
        open_all(&mut view);
        assert!(settle(&mut view) <= replicas_before, "only old replicas move, and each at most once");
        let candidates = Candidates::new(&view, &|_| true);
        let loads: Vec<usize> = active(&view).map(|id| candidates.load(id)).collect();
        let (least, most) = (loads.iter().min().expect("nodes"), loads.iter().max().expect("nodes"));
        assert!(most - least <= 2 && *least > 0, "{nodes} nodes have {least} to {most} voters");
        assert!(view.shards.iter().all(|place| place.voters.iter().all(|id| own_misfit(&view, place, *id) == 0)));
    }
}

#[test]
fn forming_shard_is_placed_again_only_if_it_loses_a_voter() {
    let mut view = three_sites();
    let shard = add_forming(&mut view, None, &[]);
    let without_2 = |id| id != 2;
    assert_eq!(next_placement(&view, without_2), None);
    assert!(forming_wait(&view, &view.forming[&shard], without_2).is_some_and(|why| why.contains("3 reachable")));
    view.forming.get_mut(&shard).expect("it is forming").voters = vec![1, 2, 3];
    add_node(&mut view, 4, "a");
    assert_eq!(next_placement(&view, |_| true), None);
    assert_eq!(next_placement(&view, without_2), Some((shard, vec![4, 3, 1])));
    assert_eq!(forming_wait(&view, &view.forming[&shard], without_2), None);
}

#[test]
fn only_a_few_groups_start_at_once() {
    let mut view = three_sites();
    for _ in 0..9 {
        add_forming(&mut view, None, &[]);
    }
    while let Some((shard, voters)) = next_placement(&view, |_| true) {
        view.forming.get_mut(&shard).expect("it is forming").voters = voters;
    }
    assert_eq!(view.forming.values().filter(|place| !place.voters.is_empty()).count(), 4);
}

#[test]
fn home_shard_starts_in_its_office_with_an_offsite_voter() {
    let mut view = three_sites();
    (4..=6).for_each(|id| add_node(&mut view, id, "d"));
    let shard = add_forming(&mut view, Some(Home { site: "d".into(), form: Form::Inside }), &[]);
    assert_eq!(next_placement(&view, |id| id <= 4), None, "the office has one reachable node");
    assert_eq!(next_placement(&view, |_| true), Some((shard, vec![4, 5, 1])));
    open_all(&mut view);
    settle(&mut view);
    assert_eq!((&view.shards[12].voters[..], &view.shards[12].observers[..]), (&[4, 5, 6][..], &[1][..]));
}

#[test]
fn confined_shard_ignores_office_copies_and_blocks_only_its_own_evacuation() {
    let mut view = three_sites();
    add_node(&mut view, 4, "a");
    add_node(&mut view, 5, "d");
    view.offices.insert("d".into(), Office::new(8));
    add_forming(&mut view, None, &["a", "b"]);
    open_all(&mut view);
    // The confined shard comes first, so that it would block the others.
    view.shards.rotate_right(1);
    settle(&mut view);
    assert_eq!(decommission_wait(&view, 1), None);
    view.nodes.get_mut(&1).expect("a known node").state = Decommissioning;
    settle(&mut view);
    assert_eq!((view.voters_on(1), view.shards[0].voters.len(), view.nodes[&1].state), (1, 3, Decommissioning));
    assert!(decommission_wait(&view, 1).is_some_and(|why| why.starts_with("shard 0 is confined to a, b")));
    add_node(&mut view, 6, "b");
    assert_eq!(decommission_wait(&view, 1), None);
    settle(&mut view);
    assert_eq!(view.nodes[&1].state, Decommissioned);
}

#[test]
fn shard_without_a_reachable_majority_does_not_block_the_others() {
    let mut view = three_sites();
    (view.shards[0].voters, view.shards[1].voters) = (vec![1], vec![2]);
    assert_eq!(next_step(&view, |id| id != 1), Some(Step::AddReplica { shard: view.shards[1].shard, to: 3 }));
}

#[test]
fn last_off_site_node_says_why_it_cannot_leave() {
    let mut view = view(&[(1, "a", Active), (2, "a", Active), (3, "b", Active)], 1);
    view.shards[0].home = Some(Home { site: "a".into(), form: Form::Near });
    view.nodes.get_mut(&3).expect("a known node").state = Decommissioning;
    settle(&mut view);
    assert!(decommission_wait(&view, 3).is_some_and(|why| why.contains("shards set 0 --spread")));
    view.shards[0].home = None;
    settle(&mut view);
    assert_eq!(view.nodes[&3].state, Decommissioned);
}
