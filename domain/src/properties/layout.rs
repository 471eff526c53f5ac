//! Tests of what layouts survive, of changing and undoing them, and the golden file of those formats: see `golden`.

use super::fixture::{Fixture, node_at, site};
use super::golden::{LAYOUT_REFUSALS, golden, refusal_lines, rows_of};
use super::shards::{add, at_level_4};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::meta::cluster::preview::view_after;
use crate::meta::compliance::approvals::ApprovalAction;
use crate::meta::identity::AccountAction;
use crate::meta::{MetaAction, MetaView, NodeState, Office, Order, ShardAction, ShardChange, Shift};
use crate::placement::survival::{Cost, assess, regressions, summary};
use crate::placement::{decommission_wait, settled};
use crate::testkit::ANN;

const CANCEL: MetaAction = MetaAction::Shards(ShardAction::Cancel);

/// Two shards, with nodes 1 and 2 in Bonn, 3 in Paris, and 4 to 6 in Boston.
fn at_level_5() -> Fixture {
    let mut company = at_level_4();
    assert_eq!(company.run(PersonId::SYSTEM, MetaAction::RaiseLevel(5)), Ok(()));
    company
}

impl Fixture {
    fn set_shard(&mut self, ordinal: u16, change: ShardChange) -> Result<(), Refusal> {
        self.approve(ApprovalAction::SetShard { ordinal, change })
    }

    fn predict(&self, actions: Vec<MetaAction>) -> MetaView {
        let Ok(view) = view_after(&self.rows, self.view(), actions);
        settled(view.expect("the actions are accepted"))
    }

    fn warnings(&self, action: MetaAction) -> Vec<String> {
        regressions(&assess(&self.predict(vec![]), |_| true), &assess(&self.predict(vec![action]), |_| true))
    }
}

#[test]
fn spread_cluster_survives_any_loss_while_all_nodes_run() {
    let company = at_level_5();
    assert_eq!(summary(&assess(company.view(), |_| true)), "the cluster survives the loss of any one node or site");
    assert!(assess(company.view(), |id| id != 3).iter().all(|shard| shard.node == Cost::Outage && shard.is_degraded));
}

#[test]
fn preview_warns_only_of_what_gets_worse() {
    let company = at_level_5();
    assert_eq!(company.warnings(add(1, "", &[])), [""; 0]);
    assert_eq!(company.warnings(MetaAction::DecommissionNode(4)), [""; 0]);
    assert_eq!(company.warnings(add(1, "", &["bonn", "paris"])), ["losing the site bonn can stop shard 2"]);
    assert_eq!(company.warnings(add(1, "", &["boston"])), ["losing the site boston can destroy the data of shard 2"]);
}

#[test]
fn chosen_single_site_is_not_degraded_but_a_lost_second_site_is() {
    let mut company = at_level_5();
    company.grow("", &["boston"], &[4, 5, 6]);
    company.grow("", &["boston", "paris"], &[3, 4, 5]);
    assert!(assess(company.view(), |_| true).iter().all(|shard| !shard.is_degraded));
    let failover = ApprovalAction::Failover { site: site("paris"), destroyed: true };
    let after = assess(&company.predict(vec![MetaAction::Account(AccountAction::RequestApproval(failover))]), |_| true);
    assert_eq!(Vec::from_iter(after.iter().filter(|shard| shard.is_degraded).map(|shard| &shard.name)), ["3"]);
}

#[test]
fn voters_that_are_moved_to_one_site_get_an_offsite_observer() {
    let company = at_level_5();
    let shard = company.view().shards[0].shard;
    let moved = MetaAction::SetReplicas { shard, voters: vec![4, 5, 6], observers: vec![], epoch: 2 };
    let pin = MetaAction::OrderPlacement { shard, order: Order::Vote(Shift { from: 1, to: 5 }) };
    let found = &assess(&company.predict(vec![moved, pin]), |_| true)[1];
    assert_eq!((found.site(), found.is_degraded), (Cost::Outage, true));
}

#[test]
fn strict_confined_shard_survives_the_loss_of_its_offsite_voter() {
    let mut company = at_level_5();
    assert_eq!(company.set_office("bonn", 0), Ok(()));
    company.grow("bonn", &["bonn", "boston"], &[1, 2, 4]);
    let mut view = company.view().clone();
    view.offices.insert("bonn".into(), Office { strict: true, ..Office::new(8) });
    assert_eq!(assess(&view, |_| true)[3].node, Cost::Outage);
    let is_stopped = |down| summary(&assess(&view, |id| id != down)).starts_with("too few replicas of shard 2 are");
    assert!(is_stopped(4) && !is_stopped(1));
    assert_eq!(assess(&settled(view), |_| true)[3].node, Cost::Nothing);
}

#[test]
fn strict_mode_of_the_site_with_the_majority_applies_to_a_shard_of_another_home() {
    let mut company = at_level_5();
    assert_eq!(company.set_office("bonn", 0), Ok(()));
    company.grow("bonn", &["bonn", "boston"], &[1, 2, 4]);
    let mut view = company.view().clone();
    view.shards[2].voters = vec![1, 4, 5];
    assert_eq!(assess(&view, |_| true)[3].sites.get("bonn"), None);
    view.offices.insert("boston".into(), Office { strict: true, ..Office::new(8) });
    assert_eq!(assess(&view, |_| true)[3].sites.get("bonn"), Some(&Cost::Outage));
}

#[test]
fn decommission_can_be_cancelled_from_level_5_unless_the_node_is_fenced() {
    for (mut company, expected) in [(at_level_4(), Err(Refusal::NodeState)), (at_level_5(), Ok(()))] {
        assert_eq!(company.run(ANN, MetaAction::DecommissionNode(3)), Ok(()));
        assert_eq!(company.run(ANN, MetaAction::ActivateNode(3)), expected);
        assert_eq!(company.approve(ApprovalAction::Failover { site: site("paris"), destroyed: true }), Ok(()));
        assert_eq!(company.run(ANN, MetaAction::ActivateNode(3)), Err(Refusal::NodeState));
    }
}

#[test]
fn standby_node_with_a_replica_is_emptied_before_it_leaves() {
    let mut company = at_level_5();
    let shard = company.view().shards[0].shard;
    assert_eq!(company.run(PersonId::SYSTEM, MetaAction::RegisterNode(node_at(7, "bonn"))), Ok(()));
    assert_eq!(
        company.run(PersonId::SYSTEM, MetaAction::SetPlacement { shard, voters: vec![7, 3, 4], epoch: 2 }),
        Ok(())
    );
    assert_eq!(company.run(ANN, MetaAction::DecommissionNode(7)), Ok(()));
    assert!(!company.predict(vec![]).shards[0].has_replica(7));
}

#[test]
fn cancelled_addition_frees_its_sites_and_its_replicas() {
    let mut company = at_level_5();
    assert_eq!(company.run(ANN, CANCEL), Err(Refusal::NothingToCancel));
    assert_eq!(company.run(ANN, add(1, "", &["bonn", "paris"])), Ok(()));
    assert_eq!(company.place(company.forming(), &[1, 2, 3]), Ok(()));
    let shard = company.forming();
    assert!(!company.view().allows_new_room("bonn", None) && !company.view().is_abandoned(shard));
    assert_eq!(company.run(ANN, CANCEL), Ok(()));
    assert!(company.view().allows_new_room("bonn", None) && company.view().is_abandoned(shard));
}

#[test]
fn added_site_lets_the_last_node_of_a_site_leave() {
    let mut company = at_level_5();
    company.grow("", &["boston"], &[4, 5, 6]);
    assert_eq!(company.run(ANN, MetaAction::DecommissionNode(6)), Ok(()));
    assert!(decommission_wait(company.view(), 6).is_some());
    assert_eq!(company.set_shard(2, ShardChange::AddSite(site("bonn"))), Ok(()));
    assert_eq!(company.view().shards[2].confined, ["boston", "bonn"], "the first site keeps the files");
    assert_eq!(company.predict(vec![]).nodes[&6].state, NodeState::Decommissioned);
}

#[test]
fn shard_change_that_would_strand_rooms_is_refused() {
    let mut company = at_level_5();
    assert_eq!((company.set_office("boston", 1), company.set_office("paris", 0)), (Ok(()), Ok(())));
    company.grow("", &["bonn", "paris"], &[1, 2, 3]);
    company.grow("", &["bonn", "paris"], &[1, 2, 3]);
    assert_eq!(company.set_weight(3, 0), Ok(()));
    for (ordinal, change, refusal) in [
        (9, ShardChange::Spread, Refusal::ShardUnknown),
        (1, ShardChange::Home(site("boston")), Refusal::TooFewShards),
        (1, ShardChange::AddSite(site("boston")), Refusal::NotConfined),
        (2, ShardChange::Home(site("boston")), Refusal::OutsideConfinement),
        (2, ShardChange::Home(site("paris")), Refusal::TooFewNodes),
        (2, ShardChange::Home(site("bonn")), Refusal::OfficeUnknown),
        (2, ShardChange::AddSite(site("lyon")), Refusal::TooFewNodesAtSites),
        (2, ShardChange::RemoveSite(site("paris")), Refusal::SiteInUse),
        (2, ShardChange::Unconfine, Refusal::LastOpenShard),
        (3, ShardChange::AddSite(site("boston")), Refusal::LastOpenShard),
    ] {
        assert_eq!(company.set_shard(ordinal, change), Err(refusal), "{change:?}");
    }
    assert_eq!(company.approve(ApprovalAction::RemoveOffice(site("paris"))), Err(Refusal::OfficeInUse));
}

// Promise rolling-upgrades.
#[test]
fn layout_change_formats_match_golden_file() {
    let (mut company, bonn, boston) = (at_level_5(), site("bonn"), site("boston"));
    assert_eq!(company.set_office("bonn", 0), Ok(()));
    company.grow("", &["bonn", "paris"], &[1, 2, 3]);
    assert_eq!(company.run(ANN, add(1, "", &[])), Ok(()));
    assert_eq!(company.place(company.forming(), &[1, 3, 4]), Ok(()));
    let earlier = company.lines.len();
    assert_eq!(company.run(ANN, CANCEL), Ok(()));
    use ShardChange::*;
    for change in [Home(bonn), Spread, AddSite(boston), RemoveSite(boston), Unconfine] {
        assert_eq!(company.set_shard(2, change), Ok(()), "{change:?}");
    }
    assert_eq!(company.approve(ApprovalAction::RemoveOffice(bonn)), Err(Refusal::OfficeInUse));
    let mut lines = company.lines.split_off(earlier);
    lines.extend(rows_of(&company.rows).into_iter().filter(|(name, _)| name.starts_with("Shard ")));
    lines.extend(refusal_lines(|number| LAYOUT_REFUSALS.contains(&number)));
    golden("level5_layout.hex", &lines);
}
