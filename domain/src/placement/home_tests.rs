//! Tests that shards move to their home office, get their observers, and keep an off-site replica at every step.

use super::tests::{apply_step, view};
use super::*;
use crate::meta::{Form, Home, Office};

const HOME: &str = "bangalore";

/// Nodes 1 to 4 are in Bangalore, 5 and 6 in Boston, 7 and 8 in Denver.
fn company() -> MetaView {
    let site = |id| [HOME, HOME, "boston", "denver"][(id as usize - 1) / 2];
    let mut view = view(&(1..=8).map(|id| (id, site(id), NodeState::Active)).collect::<Vec<_>>(), 6);
    view.offices.insert(HOME.to_owned(), Office::new(8));
    view
}

fn set_home(view: &mut MetaView, form: Option<Form>) {
    view.shards[..3].iter_mut().for_each(|place| place.home = form.map(|form| Home { site: HOME.to_owned(), form }));
}

/// Applies steps until none is left. Checks after each step that every shard has three voters, and an off-site replica
/// if it has a home.
fn settle(view: &mut MetaView, up: Up) {
    for _ in 0..1_000 {
        let Some(step) = next_step(view, up) else { return };
        apply_step(view, &step);
        for place in &view.shards {
            assert_eq!(place.voters.len(), REPLICAS, "{step:?}");
            assert!(place.home.is_none() || place.replicas().any(|id| is_offsite(view, place, id)), "{step:?}");
        }
    }
    panic!("never settles");
}

/// Returns a shard's numbers of voters and observers at a site.
fn at(view: &MetaView, shard: usize, site: &str) -> (usize, usize) {
    let count = |nodes: &[NodeId]| nodes.iter().filter(|id| view.site_of(**id) == Some(site)).count();
    (count(&view.shards[shard].voters), count(&view.shards[shard].observers))
}

fn decommission(view: &mut MetaView, id: NodeId) {
    view.nodes.get_mut(&id).expect("a known node").state = NodeState::Decommissioning;
}

#[test]
fn voters_follow_changes_of_home_form() {
    let mut view = company();
    let (near, inside) = (Some(Form::Near), Some(Form::Inside));
    for (form, voters, observers) in [(near, 2, 0), (inside, 3, 1), (near, 2, 0), (None, 1, 0), (inside, 3, 1)] {
        set_home(&mut view, form);
        settle(&mut view, &|_| true);
        for shard in 0..3 {
            assert_eq!((at(&view, shard, HOME), view.shards[shard].observers.len()), ((voters, 0), observers));
        }
        assert!((3..6).all(|shard| at(&view, shard, HOME) == (1, 0)));
    }
}

#[test]
fn office_replicates_every_shard_unless_copies_are_disabled() {
    let mut view = company();
    set_home(&mut view, Some(Form::Inside));
    view.offices.extend(["boston", "denver"].map(|site| (site.to_owned(), Office::new(8))));
    settle(&mut view, &|_| true);
    for site in ["boston", "denver"] {
        assert!((0..6).all(|shard| at(&view, shard, site) == if shard < 3 { (0, 1) } else { (1, 0) }), "{view:?}");
    }
    view.offices.insert("denver".to_owned(), Office { copies: false, ..Office::new(8) });
    settle(&mut view, &|_| true);
    assert!((0..3).all(|shard| (at(&view, shard, "denver"), at(&view, shard, "boston")) == ((0, 0), (0, 1))));
}

#[test]
fn replacing_any_lost_node_preserves_home_form() {
    for (form, lost) in [Form::Near, Form::Inside].into_iter().flat_map(|form| (1..=8).map(move |id| (form, id))) {
        let mut view = company();
        set_home(&mut view, Some(form));
        settle(&mut view, &|_| true);
        decommission(&mut view, lost);
        settle(&mut view, &|id| id != lost);
        assert_eq!(view.nodes[&lost].state, NodeState::Decommissioned);
        assert!((0..3).all(|shard| at(&view, shard, HOME) == (form.voters(), 0)), "{form:?} without {lost}");
    }
}

#[test]
fn last_offsite_replica_blocks_decommissioning() {
    let mut view = company();
    set_home(&mut view, Some(Form::Near));
    settle(&mut view, &|_| true);
    (5..=8).for_each(|id| decommission(&mut view, id));
    settle(&mut view, &|_| true);
    assert!(view.live_nodes().any(|node| node.info.site != HOME));
}

#[test]
fn isolated_office_does_not_block_rebalancing_of_other_shards() {
    let mut view = company();
    set_home(&mut view, Some(Form::Near));
    settle(&mut view, &|_| true);
    let homed = view.shards[..3].to_vec();
    let leaving = homed[0].voters.iter().copied().find(|id| *id > 4).expect("an off-site voter");
    decommission(&mut view, leaving);
    settle(&mut view, &|id| id > 4);
    assert_eq!(view.shards[..3], homed);
    assert!(view.shards[3..].iter().all(|place| !place.has_replica(leaving)));
}

#[test]
fn leaders_move_to_home_office_and_stay() {
    let mut view = company();
    set_home(&mut view, Some(Form::Near));
    settle(&mut view, &|_| true);
    let offsite = |place: &ShardPlace| place.voters.iter().copied().max().expect("voters");
    let mut leaders: BTreeMap<_, _> = view.places().map(|place| (place.shard, offsite(place))).collect();
    for _ in 0..100 {
        leaders.extend(next_handover(&view, &leaders, |_| true));
    }
    assert_eq!(next_handover(&view, &leaders, |_| true), None);
    assert!(view.shards_at(HOME).all(|place| leaders[&place.shard] <= 4), "{leaders:?}");
    let place = &view.shards[0];
    let spare = |nodes: [NodeId; 4]| nodes.into_iter().find(|id| !place.has_replica(*id)).expect("a spare node");
    assert!(keeps_form(&view, place, leaders[&place.shard], spare([1, 2, 3, 4])));
    assert!(!keeps_form(&view, place, leaders[&place.shard], spare([5, 6, 7, 8])));
}
