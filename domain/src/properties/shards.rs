//! Tests of adding, opening, weighting and confining shards, and the golden file of their formats: see `golden`.

use proptest::prelude::*;

use super::fixture::{Fixture, node_at, site};
use super::golden::{LOST_SHARD_REFUSALS, SHARD_REFUSALS, golden, refusal_lines, rows_of};
use crate::base::ids::{ClusterId, NodeId, PersonId, RoomId, ShardId};
use crate::base::refusal::Refusal;
use crate::limits::{MAX_WEIGHT, SLOTS};
use crate::meta::cluster::failover::{FailoverAction, OFFICE_REACHABLE, Successor};
use crate::meta::cluster::lost_shards::is_declaration;
use crate::meta::compliance::approvals::ApprovalAction;
use crate::meta::{Form, MetaAction, NodeInfo, OfficePlan, ShardAction, SiteName};
use crate::placement::{HomeSlots, has_voters, next_placement};
use crate::rules::rule_id::RuleId;
use crate::testkit::{ANN, BOB};

const SYSTEM: PersonId = PersonId::SYSTEM;

fn node(id: NodeId) -> NodeInfo {
    node_at(id, ["bonn", "bonn", "paris", "boston", "boston", "boston"][id as usize - 1])
}

pub(super) fn add(count: u16, office: &str, confined: &[&str]) -> MetaAction {
    let confined = confined.iter().copied().map(site).collect();
    MetaAction::Shards(ShardAction::Add { count, office: SiteName::new(office), confined })
}

/// Two shards, with nodes 1 and 2 in Bonn, 3 in Paris, and 4 to 6 in Boston.
fn at_level_3() -> Fixture {
    Fixture::bootstrap((1..=6).map(node), &[[1, 3, 4]; 2], RuleId::ClusterKeepsItself)
}

pub(super) fn at_level_4() -> Fixture {
    let mut company = at_level_3();
    assert_eq!(company.run(SYSTEM, MetaAction::RaiseLevel(4)), Ok(()));
    company
}

impl Fixture {
    pub(super) fn set_office(&mut self, name: &str, shards: u16) -> Result<(), Refusal> {
        let (site, form) = (site(name), Form::Near);
        let plan =
            OfficePlan { site, shards, form, lease_s: 8, sign_in_s: 4, offsite_ack: true, strict: None, copies: true };
        self.approve(ApprovalAction::SetOffice(plan))
    }

    pub(super) fn forming(&self) -> ShardId {
        *self.view().forming.keys().next().expect("a forming shard")
    }

    pub(super) fn place(&mut self, shard: ShardId, voters: &[NodeId]) -> Result<(), Refusal> {
        self.run(SYSTEM, MetaAction::Shards(ShardAction::Place { shard, voters: voters.to_vec() }))
    }

    fn open(&mut self, shard: ShardId, voters: &[NodeId]) -> Result<(), Refusal> {
        let (ordinal, voters) = (self.view().shards.len() as u16, voters.to_vec());
        let open = ShardAction::Open { shard, ordinal, voters, holds_revision: 0, policy_version: 0 };
        self.run(SYSTEM, MetaAction::Shards(open))
    }

    /// Adds a shard with these voters, and opens it.
    pub(super) fn grow(&mut self, office: &str, confined: &[&str], voters: &[NodeId]) -> ShardId {
        assert_eq!(self.run(ANN, add(1, office, confined)), Ok(()));
        assert_eq!(self.place(self.forming(), voters), Ok(()));
        let shard = self.forming();
        assert_eq!(self.open(shard, voters), Ok(()));
        shard
    }

    pub(super) fn set_weight(&mut self, ordinal: usize, weight: u32) -> Result<(), Refusal> {
        let shard = self.view().shards[ordinal].shard;
        self.run(ANN, MetaAction::Shards(ShardAction::SetWeight { shard, weight }))
    }
}

#[test]
fn retried_addition_adds_its_shards_once() {
    let mut company = at_level_3();
    assert_eq!(company.run_as(200, ANN, add(2, "", &[])), Err(Refusal::LevelTooLow));
    assert_eq!(company.run(SYSTEM, MetaAction::RaiseLevel(4)), Ok(()));
    assert!(!company.view().has_added_shards());
    assert_eq!(company.run_as(200, ANN, add(2, "", &[])), Ok(()));
    assert_eq!(company.place(company.forming(), &[1, 3, 4]), Ok(()));
    assert_eq!(company.run_as(200, ANN, add(2, "", &[])), Ok(()));
    assert_eq!(company.run_as(200, ANN, add(3, "", &[])), Err(Refusal::RequestReused));
    let view = company.view();
    assert_eq!((view.forming.len(), view.shards.len(), view.slots.len()), (2, 2, SLOTS));
    assert!(view.has_added_shards() && HomeSlots::of(view).is_empty(), "forming shards get no rooms");
}

#[test]
fn addition_that_the_nodes_cannot_host_is_refused() {
    let mut company = at_level_4();
    assert_eq!((company.set_office("bonn", 0), company.set_office("paris", 0)), (Ok(()), Ok(())));
    for (action, refusal) in [
        (add(0, "", &[]), Refusal::InvalidContent),
        (add(1, "", &["a", "b", "c", "d", "e", "f", "g", "h", "i"]), Refusal::InvalidContent),
        (add(1, "bonn", &["boston"]), Refusal::InvalidContent),
        (add(1, "boston", &[]), Refusal::OfficeUnknown),
        (add(1, "paris", &[]), Refusal::TooFewNodes),
        (add(1, "", &["bonn"]), Refusal::TooFewNodesAtSites),
        (add(1, "", &["boston", "bostn"]), Refusal::TooFewNodesAtSites),
        (add(511, "", &[]), Refusal::TooManyShards),
        (add(257, "", &["boston"]), Refusal::TooManyShards),
        (add(u16::MAX, "", &[]), Refusal::TooManyShards),
    ] {
        assert_eq!(company.run(ANN, action.clone()), Err(refusal), "{action:?}");
    }
    assert_eq!(company.set_office("boston", 0), Ok(()));
    assert_eq!(company.run(ANN, add(1, "boston", &["boston"])), Err(Refusal::TooFewNodes), "no off-site replica");
    assert_eq!(company.run(ANN, add(510, "", &[])), Ok(()));
    assert_eq!(company.run(ANN, add(1, "", &[])), Err(Refusal::TooManyShards), "forming shards count");
}

#[test]
fn shard_that_is_placed_again_gets_a_new_id() {
    let mut company = at_level_4();
    assert_eq!(company.run(ANN, add(1, "", &[])), Ok(()));
    let shard = company.forming();
    assert_eq!(company.open(shard, &[]), Err(Refusal::InvalidContent));
    assert_eq!(company.place(shard, &[1, 3]), Err(Refusal::InvalidContent));
    let by_operator = MetaAction::Shards(ShardAction::Place { shard, voters: vec![1, 3, 4] });
    assert_eq!(company.run(ANN, by_operator), Err(Refusal::NotAllowed));
    assert_eq!(company.place(shard, &[1, 3, 4]), Ok(()));
    let first = company.forming();
    assert_eq!(company.run(SYSTEM, MetaAction::DecommissionNode(1)), Ok(()));
    assert_eq!(company.open(first, &[1, 3, 4]), Err(Refusal::NodeUnknown));
    assert!(!company.view().is_abandoned(first));
    assert_eq!(company.place(first, &[2, 3, 4]), Ok(()));
    let second = company.forming();
    assert!(company.view().is_abandoned(first) && !company.view().is_abandoned(second));
    assert_eq!(company.place(first, &[5, 3, 4]), Err(Refusal::StaleEpoch), "from a deposed controller");
    assert_eq!(company.open(first, &[1, 3, 4]), Err(Refusal::StaleEpoch));
    assert_eq!(company.open(second, &[2, 3, 4]), Ok(()));
    assert_eq!(company.place(second, &[5, 3, 4]), Err(Refusal::StaleEpoch), "an open shard is never abandoned");
    assert!(company.view().is_abandoned(first) && !company.view().is_abandoned(second));
}

#[test]
fn last_shard_for_new_rooms_cannot_be_closed() {
    let mut company = at_level_4();
    company.grow("", &["bonn", "paris"], &[1, 2, 3]);
    assert_eq!(company.set_weight(0, MAX_WEIGHT + 1), Err(Refusal::InvalidContent));
    assert_eq!((company.set_weight(0, 0), company.set_weight(1, 0)), (Ok(()), Err(Refusal::LastOpenShard)));
    company.grow("", &["bonn", "boston"], &[1, 4, 5]);
    assert_eq!(company.set_weight(2, 0), Err(Refusal::LastOpenShard), "Paris has no other confined shard");
    company.grow("", &["paris", "boston"], &[3, 4, 5]);
    assert_eq!((company.set_weight(2, 0), company.set_weight(2, 7)), (Ok(()), Ok(())));
    let of_meta = MetaAction::Shards(ShardAction::SetWeight { shard: ShardId::META, weight: 1 });
    assert_eq!(company.run(ANN, of_meta), Err(Refusal::ShardUnknown));
}

#[test]
fn confined_shard_gets_no_replica_outside_its_sites() {
    let mut company = at_level_4();
    let outside = Err(Refusal::OutsideConfinement);
    let shard = company.grow("", &["paris", "bonn", "paris"], &[1, 2, 3]);
    assert_eq!(company.view().shards[2].confined, ["bonn", "paris"]);
    assert_eq!(company.run(SYSTEM, MetaAction::SetPlacement { shard, voters: vec![1, 2, 4], epoch: 3 }), outside);
    let observed = MetaAction::SetReplicas { shard, voters: vec![1, 2, 3], observers: vec![4], epoch: 3 };
    assert_eq!(company.run(SYSTEM, observed), outside);
    assert_eq!(company.run(SYSTEM, MetaAction::RegisterNode(NodeInfo { site: "boston".into(), ..node(2) })), outside);
    assert_eq!(company.run(ANN, add(1, "", &["bonn", "paris"])), Ok(()));
    assert_eq!(company.place(company.forming(), &[1, 2, 4]), outside);
    assert_eq!(company.set_office("boston", 2), Err(Refusal::TooFewShards), "a confined shard is not company-wide");
}

// Promise confined-stays-inside.
#[test]
fn site_with_a_forming_or_open_confined_shard_gets_no_other_slot() {
    let mut company = at_level_4();
    let slots = [None, Some(0), Some(SLOTS as u16), Some(SLOTS as u16 + 1)];
    let allowed = |company: &Fixture, site| slots.map(|slot| company.view().allows_new_room(site, slot));
    company.grow("", &["boston"], &[4, 5, 6]);
    assert_eq!(allowed(&company, "paris"), [true; 4]);
    assert_eq!(company.run(ANN, add(1, "", &["bonn", "paris"])), Ok(()));
    assert_eq!(allowed(&company, "Paris"), [false; 4]);
    assert_eq!(company.place(company.forming(), &[1, 2, 3]), Ok(()));
    assert_eq!(company.open(company.forming(), &[1, 2, 3]), Ok(()));
    assert_eq!(company.run(ANN, add(1, "", &["bonn", "paris"])), Ok(()));
    assert_eq!(allowed(&company, "paris"), [false, false, false, true], "further shards are not waited for");
    for site in ["lyon", SiteName::COMPANY, ""] {
        assert_eq!(allowed(&company, site), [true; 4], "{site}");
    }
}

#[test]
fn confined_shard_keeps_its_home_if_its_office_gives_up_shards() {
    let mut company = at_level_4();
    assert_eq!(company.set_office("bonn", 1), Ok(()));
    let shard = company.grow("bonn", &["bonn", "paris"], &[1, 2, 3]);
    assert_eq!(company.set_office("bonn", 0), Ok(()));
    assert_eq!(Vec::from_iter(company.view().shards_at("bonn").map(|place| place.shard)), [shard]);
}

#[test]
fn failover_keeps_confinement_and_weight() {
    let mut company = at_level_4();
    assert_eq!(company.set_office("bonn", 0), Ok(()));
    let (shard, site) = (company.grow("bonn", &["bonn", "paris"], &[1, 2, 3]), site("bonn"));
    assert_eq!((company.set_weight(2, 7), company.run(ANN, add(1, "bonn", &[]))), (Ok(()), Ok(())));
    assert_eq!(company.approve(ApprovalAction::Failover { site, destroyed: true }), Ok(()));
    assert!(company.view().forming.values().all(|place| place.home.is_none()));
    let fenced_us = company.view().failovers["bonn"].fenced_us;
    assert_eq!(company.run(SYSTEM, MetaAction::Failover(FailoverAction::Begin { site, fenced_us })), Ok(()));
    let hand_over = |node| {
        let successor = Successor { node, last: (2, 70), term: 1 << 32, lost: vec![1, 2] };
        MetaAction::Failover(FailoverAction::HandOver { site, shard, successor })
    };
    assert_eq!(company.run(SYSTEM, hand_over(4)), Err(Refusal::OutsideConfinement));
    assert_eq!(company.run(SYSTEM, hand_over(3)), Ok(()));
    let place = &company.view().shards[2];
    assert_eq!((&place.voters[..], place.weight, place.allows_site("boston")), (&[3][..], 7, false));
    assert!(!company.view().awaits_voters(shard), "no other node may have a replica");
}

/// Fenced nodes never rejoin, so the shard would be lost even if its office returned.
#[test]
fn failover_at_level_4_is_refused_if_a_shard_is_confined_to_the_office() {
    let failover = ApprovalAction::Failover { site: site("boston"), destroyed: true };
    assert_eq!(at_level_4().approve(failover), Ok(()), "without the confined shard");
    let mut company = at_level_4();
    company.grow("", &["boston"], &[4, 5, 6]);
    assert_eq!(company.approve(failover), Err(Refusal::TooLittleOutside));
    assert!(!company.view().is_fenced(4), "the office can still return");
    assert!(Refusal::TooLittleOutside.to_string().contains("confined"), "the message names this cause");
}

#[test]
fn restore_keeps_open_shards_and_drops_forming_ones() {
    let mut company = at_level_4();
    company.grow("", &["bonn", "paris"], &[1, 2, 3]);
    assert_eq!((company.set_weight(0, 0), company.run(ANN, add(1, "", &[]))), (Ok(()), Ok(())));
    let (before, cluster) = (HomeSlots::of(company.view()), ClusterId::from_bytes([9; 16]));
    let restore = MetaAction::Restore { cluster, node: NodeInfo { id: 7, ..node(1) }, statement: "why".into() };
    assert_eq!(company.run(SYSTEM, restore), Ok(()));
    assert_eq!((HomeSlots::of(company.view()), company.view().forming.len()), (before, 0));
}

// Promise rolling-upgrades.
#[test]
fn added_shard_formats_match_golden_file() {
    let mut company = at_level_4();
    assert_eq!(company.set_office("bonn", 0), Ok(()));
    company.lines.iter_mut().for_each(|(name, _)| name.clear());
    company.grow("", &[], &[1, 3, 4]);
    company.grow("bonn", &["bonn", "paris"], &[1, 2, 3]);
    assert_eq!((company.set_weight(0, 0), company.run(ANN, add(1, "", &[]))), (Ok(()), Ok(())));
    let person = HomeSlots::of(company.view()).person("paris", ANN);
    let direct = RoomId::derive_direct(ClusterId::from_bytes([8; 16]), person, BOB);
    let ids = [("person", *person.as_bytes()), ("direct", *direct.as_bytes())];
    let mut lines = company.lines;
    lines.retain(|(name, _)| !name.is_empty());
    lines.extend(rows_of(&company.rows).into_iter().filter(|(name, _)| name.starts_with("Shard ")));
    lines.extend(ids.map(|(name, id)| (name.to_owned(), id.to_vec())));
    lines.push(("direct after a failover".to_owned(), direct.after_failovers(1).as_bytes().to_vec()));
    lines.extend(refusal_lines(|number| SHARD_REFUSALS.contains(&number)));
    golden("level4_shards.hex", &lines);
}

proptest! {
    #![proptest_config(super::quarter_of_cases())]

    /// Drives the controller's steps while nodes fail and weights change.
    #[test]
    fn id_never_changes_its_shard(steps in prop::collection::vec((0..8u8, 1..=6u64, any::<[u8; 16]>()), 1..40)) {
        let mut company = at_level_4();
        let (mut rooms, mut users) = (Vec::new(), Vec::new());
        for (what, down, random) in steps {
            let (view, up) = (company.view().clone(), |id| id != down);
            let placed = view.forming.values().find(|place| has_voters(&view, place, up));
            match (what, placed, next_placement(&view, up)) {
                (0, ..) => prop_assert_eq!(company.run(ANN, add(1, "", &[])), Ok(())),
                (1, ..) => prop_assert_eq!(company.run(ANN, add(1, "", &["boston", "paris"])), Ok(())),
                (2, ..) => {
                    let closed = company.set_weight(usize::from(random[0]) % view.shards.len(), 0);
                    prop_assert!(matches!(closed, Ok(()) | Err(Refusal::LastOpenShard)));
                }
                (_, Some(place), _) => prop_assert_eq!(company.open(place.shard, &place.voters), Ok(())),
                (.., Some((shard, voters))) => prop_assert_eq!(company.place(shard, &voters), Ok(())),
                _ => {}
            }
            let (view, site) = (company.view(), node(down).site);
            let (slots, base) = (HomeSlots::of(view), RoomId::from_bytes(random));
            let room = slots.slot(&site, &random).map_or(base, |slot| base.in_slot(slot));
            let user = slots.person(&site, PersonId::from_bytes(random));
            let places = [view.shard_of(room), view.home_of(user)].map(|place| place.expect("an open shard"));
            prop_assert!(places.iter().all(|place| place.weight > 0 && place.allows_site(&site)));
            rooms.push((room, places[0].shard));
            users.push((user, places[1].shard));
            prop_assert!(rooms.iter().all(|(id, shard)| view.shard_of(*id).is_some_and(|now| now.shard == *shard)));
            prop_assert!(users.iter().all(|(id, shard)| view.home_of(*id).is_some_and(|now| now.shard == *shard)));
        }
    }
}

// Promise failover-loses-little.
#[test]
fn failover_leaves_confined_shard_behind_until_it_is_declared_lost() {
    let mut company = at_level_4();
    let shard = company.grow("", &["boston"], &[4, 5, 6]);
    assert_eq!(company.run(SYSTEM, MetaAction::RaiseLevel(5)), Ok(()));
    let declare = |ordinal, unconfine| ApprovalAction::DeclareLost { ordinal, unconfine };
    let fail_over = |destroyed| ApprovalAction::Failover { site: site("boston"), destroyed };
    assert_eq!(company.approve(declare(2, true)), Err(Refusal::ShardNotLost));
    assert_eq!(company.approve(fail_over(false)), Err(Refusal::NoLease));
    assert_eq!(company.approve(fail_over(true)), Ok(()));
    assert_eq!(company.view().failovers["boston"].shards, [shard]);
    let rule = std::mem::replace(&mut company.rule, OFFICE_REACHABLE);
    assert_eq!(company.approve(declare(0, true)), Err(Refusal::ShardNotLost), "it still has a leader");
    company.rule = rule;
    assert_eq!(company.approve(declare(3, true)), Err(Refusal::ShardUnknown));
    assert_eq!(company.approve(declare(2, false)), Err(Refusal::NoNodeAtSites));

    let before = company.lines.len();
    assert_eq!(company.approve(declare(2, true)), Ok(()));
    let view = company.view();
    assert!(view.failovers["boston"].shards.is_empty() && view.awaits_successor(shard));
    assert!(is_declaration(view, "shard 2") && !is_declaration(view, "boston") && !view.shards[2].is_confined());
    let successor = Successor { node: 1, last: (0, 0), term: 2 << 32, lost: vec![4, 5, 6] };
    let hand_over = FailoverAction::HandOver { site: site("shard 2"), shard, successor };
    assert_eq!(company.run(SYSTEM, MetaAction::Failover(hand_over)), Ok(()));
    assert_eq!(company.view().failovers_in_ids(shard), 1, "new rooms get other ids than the lost ones");
    let give_up = MetaAction::Shards(ShardAction::GiveUp { shard, unconfined: true });
    assert_eq!(company.run(SYSTEM, give_up.clone()), Ok(()));
    let mut lines = company.lines[before..].to_vec();
    lines.extend(rows_of(&company.rows).into_iter().filter(|(name, _)| name.starts_with("Rescue")));
    lines.extend(refusal_lines(|number| LOST_SHARD_REFUSALS.contains(&number)));
    golden("level5_lost_shards.hex", &lines);
    assert_eq!(company.run(ANN, give_up), Err(Refusal::NotAllowed));
}

#[test]
fn declaring_a_shard_lost_fences_only_its_unreachable_decommissioned_nodes() {
    let mut company = at_level_4();
    company.grow("", &["boston"], &[4, 5, 6]);
    for action in [MetaAction::RaiseLevel(5), MetaAction::DecommissionNode(5), MetaAction::DecommissionNode(6)] {
        assert_eq!(company.run(SYSTEM, action), Ok(()));
    }
    let approval = company.request_approval(ApprovalAction::DeclareLost { ordinal: 2, unconfine: true }).unwrap();
    let rule = std::mem::replace(&mut company.rule, OFFICE_REACHABLE);
    assert_eq!(company.run(BOB, approval.clone()), Err(Refusal::ShardNotLost), "a node has returned");
    company.rule = rule;
    assert_eq!(company.run(BOB, approval), Ok(()));
    assert_eq!([4, 5, 6].map(|id| company.view().is_fenced(id)), [false, true, true]);
    assert!(company.view().shards[2].is_confined(), "the surviving replica must stay at its site");
}

#[test]
fn shard_that_lost_a_voter_and_the_target_of_a_move_can_be_declared_lost() {
    let mut company = at_level_4();
    let shard = company.grow("", &[], &[1, 2, 5]);
    let declare = ApprovalAction::DeclareLost { ordinal: 2, unconfine: false };
    for action in [MetaAction::RaiseLevel(5), MetaAction::DecommissionNode(5)] {
        assert_eq!(company.run(SYSTEM, action), Ok(()));
    }
    assert_eq!(company.approve(declare), Err(Refusal::ShardNotLost), "it has lost only one voter");
    assert_eq!(company.run(SYSTEM, MetaAction::DecommissionNode(6)), Ok(()));
    assert_eq!(company.approve(declare), Ok(()));
    assert!(company.view().awaits_successor(shard));
}
