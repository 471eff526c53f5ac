//! Tests of configuring an office with two-person approval, and the golden files of offices, home offices, observers
//! and slot claims: see `golden`.

use super::fixture::{Fixture, node_at};
use super::golden::{golden, rows_of};
use crate::base::ids::{ClusterId, PersonId, RoomId, ShardId};
use crate::base::refusal::Refusal;
use crate::meta::compliance::approvals::ApprovalAction;
use crate::meta::{Form, MetaAction, NodeInfo, OfficePlan, SiteName};
use crate::placement::HomeSlots;
use crate::proposal::batch::Batch;
use crate::proposal::command::{Action, Command};
use crate::rules::rule_id::RuleId;
use crate::testkit::{ANN, BOB, World, command, named};

const DAY_US: i64 = 86_400_000_000;

fn node(id: u64) -> NodeInfo {
    node_at(id, if id <= 2 { "bangalore" } else { "boston" })
}

fn plan(site: &str, shards: u16, lease_s: u64) -> OfficePlan {
    let site = SiteName::new(site).expect("a name");
    OfficePlan { site, shards, form: Form::Near, lease_s, sign_in_s: 4, offsite_ack: true, strict: None, copies: true }
}

/// Four shards, two nodes in Bangalore and three in Boston.
fn four_shards() -> Fixture {
    Fixture::bootstrap((1..=5).map(node), &[[1, 3, 4]; 4], RuleId::ClusterKeepsItself)
}

impl Fixture {
    fn set(&mut self, plan: OfficePlan) -> Result<(), Refusal> {
        self.approve(ApprovalAction::SetOffice(plan))
    }

    fn homes(&self) -> Vec<&str> {
        self.view().shards.iter().map(|place| place.home.as_ref().map_or("", |home| &home.site)).collect()
    }
}

#[test]
fn office_needs_enough_nodes_and_leaves_one_shard_spread() {
    let mut company = four_shards();
    assert_eq!(company.set(plan("bangalor", 0, 8)), Err(Refusal::TooFewNodes));
    assert_eq!(company.set(OfficePlan { form: Form::Inside, ..plan("bangalore", 1, 8) }), Err(Refusal::TooFewNodes));
    assert_eq!(company.set(plan("bangalore", 1, 3)), Err(Refusal::InvalidContent));
    assert_eq!(company.set(plan("bangalore", 4, 8)), Err(Refusal::TooFewShards));
    assert_eq!((company.set(plan("boston", 1, 8)), company.set(plan("bangalore", 1, 8))), (Ok(()), Ok(())));
    assert_eq!(company.set(plan("boston", 3, 8)), Err(Refusal::TooFewShards));
    assert_eq!(company.homes(), ["boston", "bangalore", "", ""]);
    assert_eq!((company.set(plan("boston", 0, 8)), company.set(plan("bangalore", 2, 8))), (Ok(()), Ok(())));
    assert_eq!(company.homes(), ["", "bangalore", "bangalore", ""], "the office keeps its first shard");
    let restore = MetaAction::Restore { cluster: ClusterId::from_bytes([9; 16]), node: node(6), statement: "x".into() };
    assert_eq!(company.run(PersonId::SYSTEM, restore), Ok(()));
    assert_eq!((company.homes(), company.view().offices.len()), (vec![""; 4], 0));
}

/// Restores onto a new node in Boston.
fn restore_on(company: &mut Fixture, id: u8) {
    let (cluster, node) = (ClusterId::from_bytes([id; 16]), node(id.into()));
    assert_eq!(company.run(PersonId::SYSTEM, MetaAction::Restore { cluster, node, statement: "x".into() }), Ok(()));
}

/// A cluster at feature level 5 that was restored onto node 10. Shard 0 was Boston's, and shard 1 was Bangalore's.
fn restored_with_homes() -> Fixture {
    let mut company = four_shards();
    for level in [4, 5] {
        assert_eq!(company.run(PersonId::SYSTEM, MetaAction::RaiseLevel(level)), Ok(()));
    }
    assert_eq!(company.set(plan("boston", 1, 8)), Ok(()));
    assert_eq!(company.set(OfficePlan { strict: Some(true), ..plan("bangalore", 1, 9) }), Ok(()));
    let offices = company.view().offices.clone();
    restore_on(&mut company, 10);
    assert_eq!((company.homes(), &company.view().offices), (vec![""; 4], &offices));
    company
}

/// Adds nodes at a site, and then gives all shards these voters.
fn grow(company: &mut Fixture, site: &str, ids: &[u64], voters: [u64; 3]) {
    let joins = ids.iter().flat_map(|id| [MetaAction::RegisterNode(node_at(*id, site)), MetaAction::ActivateNode(*id)]);
    let places = company.view().shards.clone().into_iter();
    let moves =
        places.map(|it| MetaAction::SetPlacement { shard: it.shard, voters: voters.into(), epoch: it.epoch + 1 });
    for action in joins.chain(moves) {
        assert_eq!(company.run(PersonId::SYSTEM, action), Ok(()));
    }
}

#[test]
fn restored_home_takes_effect_once_it_has_nodes_and_an_offsite_replica() {
    let mut company = restored_with_homes();
    restore_on(&mut company, 11);
    let rows: Vec<_> = rows_of(&company.rows).into_iter().filter(|(name, _)| name.starts_with("PendingHome")).collect();
    golden("level5_pending_homes.hex", &rows);
    grow(&mut company, "boston", &[12, 13], [11, 12, 13]);
    assert_eq!(company.homes(), [""; 4], "acks would wait for an off-site replica");
    grow(&mut company, "bangalore", &[14], [11, 12, 14]);
    assert_eq!(company.homes(), ["boston", "", "", ""]);
    grow(&mut company, "bangalore", &[15], [11, 12, 14]);
    assert_eq!((company.homes(), company.view().pending_homes.len()), (vec!["boston", "bangalore", "", ""], 0));
}

#[test]
fn shard_with_a_pending_home_is_reserved_until_its_office_gives_it_up() {
    let mut company = restored_with_homes();
    grow(&mut company, "denver", &[11, 12], [10, 11, 12]);
    let slots = HomeSlots::of(company.view());
    let ordinal = |n: u128| company.view().slots[usize::from(slots.slot("", &n.to_be_bytes()).expect("a slot"))];
    assert!((0..1_000).all(|n| ordinal(n) >= 2), "new company-wide rooms must not move to an office later");
    assert_eq!((company.set(plan("bangalore", 1, 20)), company.set(plan("denver", 1, 8))), (Ok(()), Ok(())));
    assert_eq!(company.set(plan("denver", 2, 8)), Err(Refusal::TooFewShards));
    assert_eq!(company.set(plan("bangalore", 0, 20)), Ok(()));
    grow(&mut company, "bangalore", &[13, 14], [10, 11, 13]);
    assert_eq!((company.homes(), company.view().pending_homes.len()), (vec!["", "", "denver", ""], 1));
}

#[test]
fn longer_previous_lease_applies_until_it_must_have_expired() {
    let mut company = four_shards();
    for lease_s in [86_400, 3_600, 8] {
        assert_eq!(company.set(plan("bangalore", 1, lease_s)), Ok(()));
        assert_eq!(company.view().offices["bangalore"].longest_lease_s(2 * DAY_US), 86_400);
    }
    assert_eq!(company.view().offices["bangalore"].longest_lease_s(4 * DAY_US), 8);
    assert_eq!(company.set(plan("bangalore", 1, 90_000)), Ok(()));
    assert_eq!(company.view().offices["bangalore"].longest_lease_s(0), 90_000);
}

// Promise rolling-upgrades.
#[test]
fn office_observer_and_slot_claim_formats_match_golden_file() {
    let mut company = four_shards();
    assert_eq!((company.set(plan("bangalore", 1, 9)), company.set(plan("bangalore", 1, 8))), (Ok(()), Ok(())));
    let shard = ShardId::from_bytes([1; 16]);
    let set = |observers| MetaAction::SetReplicas { shard, voters: vec![1, 2, 3], observers, epoch: 2 };
    assert_eq!(company.run(PersonId::SYSTEM, set(vec![3])), Err(Refusal::InvalidContent));
    assert_eq!(company.run(PersonId::SYSTEM, set(vec![5])), Ok(()));
    assert_eq!(company.run(PersonId::SYSTEM, MetaAction::DecommissionNode(5)), Ok(()));
    assert_eq!(company.run(PersonId::SYSTEM, MetaAction::RetireNode(5)), Err(Refusal::NodeInUse));
    let person = HomeSlots::of(company.view()).person("bangalore", ANN);
    let direct = RoomId::derive_direct(ClusterId::from_bytes([8; 16]), person, BOB);
    let is_new = |(name, _): &(String, _)| ["Shard 01", "Office", "Act "].iter().any(|new| name.starts_with(new));
    let mut lines = company.lines;
    lines.extend(rows_of(&company.rows).into_iter().filter(is_new));
    lines.extend([("person".into(), person.as_bytes().to_vec()), ("direct".into(), direct.as_bytes().to_vec())]);
    let commands = vec![Command { level: 3, ..command(1, ANN, Action::ClaimSlot { slot: 7 }, &named("room")) }];
    lines.push(("SlotClaimed".into(), Batch { commands: commands.clone() }.encode().to_vec()));
    let mut world = World::empty();
    world.apply(commands);
    lines.extend(rows_of(&world.rows));
    golden("level3_homes.hex", &lines);
}

#[test]
fn strict_mode_stays_until_a_plan_turns_it_off() {
    let mut company = four_shards();
    let steps = [(true, Some(true), true), (true, None, true), (true, Some(false), false), (true, Some(true), true)];
    for (offsite_ack, strict, expected) in steps.into_iter().chain([(false, None, false), (true, Some(true), true)]) {
        assert_eq!(company.set(OfficePlan { offsite_ack, strict, ..plan("bangalore", 1, 8) }), Ok(()));
        assert_eq!(company.view().offices["bangalore"].strict, expected);
    }
    company.lines.extend(rows_of(&company.rows).into_iter().filter(|(name, _)| name.starts_with("Office")));
    golden("level4_strict.hex", &company.lines);
}
