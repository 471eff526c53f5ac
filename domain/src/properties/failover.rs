//! Tests of a forced failover: two operators approve it, and the cluster hands the office's shards over to successors.

use super::fixture::{Fixture, node_at, site};
use super::golden::{golden, rows_of};
use crate::base::ids::{ClusterId, PersonId, ShardId};
use crate::base::refusal::Refusal;
use crate::meta::cluster::failover::{FailoverAction, OFFICE_REACHABLE, Successor};
use crate::meta::compliance::approvals::ApprovalAction;
use crate::meta::{Form, MetaAction, NodeInfo, NodeState, OfficePlan};
use crate::placement::{Step, next_step};
use crate::rules::rule_id::RuleId;
use crate::testkit::BOB;

const HOME: ShardId = ShardId::from_bytes([1; 16]);
const SPREAD: ShardId = ShardId::from_bytes([2; 16]);

fn node(id: u64) -> NodeInfo {
    node_at(id, if matches!(id, 1 | 2 | 9) { "bangalore" } else { "boston" })
}

/// Two nodes in Bangalore and three in Boston. One shard has its majority in Bangalore, which becomes its home office
/// with each of these leases in turn.
fn with_leases(leases: &[u64]) -> Fixture {
    let mut company = Fixture::bootstrap((1..=5).map(node), &[[1, 2, 3], [1, 3, 4]], RuleId::OperatorsOperate);
    for &lease_s in leases {
        let plan = OfficePlan {
            site: site("bangalore"),
            shards: 1,
            form: Form::Near,
            lease_s,
            sign_in_s: 0,
            offsite_ack: true,
            strict: None,
            copies: false,
        };
        assert_eq!(company.approve(ApprovalAction::SetOffice(plan)), Ok(()));
    }
    company
}

impl Fixture {
    fn fail_over(&mut self, office: &str, gone: bool) -> Result<(), Refusal> {
        self.approve(ApprovalAction::Failover { site: site(office), destroyed: gone })
    }

    fn begin(&mut self) -> Result<(), Refusal> {
        let fenced_us = self.view().failovers["bangalore"].fenced_us;
        self.run(PersonId::SYSTEM, MetaAction::Failover(FailoverAction::Begin { site: site("bangalore"), fenced_us }))
    }

    fn hand_over(&mut self, by: PersonId, node: u64) -> Result<(), Refusal> {
        let successor = Successor { node, last: (2, 70), term: 1 << 32, lost: vec![1, 2] };
        self.run(by, MetaAction::Failover(FailoverAction::HandOver { site: site("bangalore"), shard: HOME, successor }))
    }
}

// Promise failover-loses-little.
#[test]
fn failover_is_refused_if_it_could_fork_or_lose_history() {
    let mut company = with_leases(&[]);
    assert_eq!(company.fail_over("bangalor", true), Err(Refusal::NothingToRescue));
    assert_eq!(company.fail_over("boston", true), Err(Refusal::TooLittleOutside), "meta's majority is there");
    assert_eq!(
        company.fail_over("bangalore", false),
        Err(Refusal::NoLease),
        "a shard without a home office has no lease"
    );
    let approval =
        company.request_approval(ApprovalAction::Failover { site: site("bangalore"), destroyed: true }).unwrap();
    company.rule = OFFICE_REACHABLE;
    assert_eq!(company.run(BOB, approval), Err(Refusal::OfficeAnswers), "the office reconnected after the request");
    assert!(company.view().failovers.is_empty() && !company.view().is_fenced(1));
}

// Promise failover-loses-little.
#[test]
fn failover_waits_for_longest_lease_unless_office_is_declared_gone() {
    let mut company = with_leases(&[3_600, 8]);
    assert_eq!(company.fail_over("bangalore", false), Ok(()));
    let failover = company.view().failovers["bangalore"].clone();
    assert_eq!((failover.wait_ms, failover.nodes, failover.shards), (3_960_000, vec![1, 2], vec![HOME]));
    assert_eq!(company.hand_over(PersonId::SYSTEM, 3), Err(Refusal::NothingToRescue), "the wait is not over");
    let step = next_step(company.view(), |_| true);
    assert!(!matches!(step, Some(Step::MoveReplica { shard: HOME, .. })), "{step:?}");
    assert_eq!(company.fail_over("bangalore", false), Err(Refusal::NothingToRescue));
    assert_eq!(company.fail_over("bangalore", true), Ok(()));
    let failover = &company.view().failovers["bangalore"];
    assert_eq!((failover.wait_ms, failover.destroyed), (0, true));
}

// Promise rolling-upgrades.
#[test]
fn shard_is_handed_over_once_and_matches_golden_file() {
    let mut company = with_leases(&[8]);
    company.lines.iter_mut().for_each(|(name, _)| name.clear());
    assert_eq!((company.fail_over("bangalore", false), company.begin()), (Ok(()), Ok(())));
    assert!(company.view().awaits_successor(HOME) && !company.view().awaits_failover(SPREAD));
    assert_eq!(company.hand_over(BOB, 3), Err(Refusal::NotAllowed));
    assert_eq!(company.hand_over(PersonId::SYSTEM, 2), Err(Refusal::NodeRetired));
    assert_eq!(company.hand_over(PersonId::SYSTEM, 3), Ok(()));
    assert_eq!(company.hand_over(PersonId::SYSTEM, 4), Err(Refusal::NothingToRescue));
    let (view, place) = (company.view(), company.view().place(HOME).unwrap());
    assert_eq!((&place.voters[..], &place.home, view.awaits_successor(HOME)), (&[3][..], &None, false));
    assert_eq!(view.nodes[&1].state, NodeState::Decommissioning);
    let mut lines: Vec<_> = company.lines.iter().filter(|(name, _)| !name.is_empty()).cloned().collect();
    lines.extend(rows_of(&company.rows).into_iter().filter(|(name, _)| name.starts_with("Rescue")));
    golden("level3_rescue.hex", &lines);

    assert!(company.view().is_site_fenced("bangalore"));
    for action in [MetaAction::RegisterNode(node(9)), MetaAction::ActivateNode(9)] {
        assert_eq!(company.run(PersonId::SYSTEM, action), Ok(()));
    }
    let view = company.view();
    assert!(!view.is_site_fenced("bangalore") && view.is_fenced(1) && !view.is_fenced(9), "the office can be rebuilt");
    let restore = MetaAction::Restore { cluster: ClusterId::from_bytes([9; 16]), node: node(6), statement: "x".into() };
    assert_eq!(company.run(PersonId::SYSTEM, restore), Ok(()));
    assert!(company.view().failovers.is_empty() && company.view().shard_failovers.is_empty());
    let view = company.view();
    assert_eq!(
        (view.failover_counts[&HOME].failovers, view.failovers_in_ids(HOME)),
        (1, 0),
        "its rooms are still found"
    );
    assert!(!view.awaits_voters(HOME));
}

// Promise acked-is-durable.
#[test]
fn failed_over_shard_waits_for_all_available_voters() {
    for is_small in [false, true] {
        let mut company = with_leases(&[8]);
        assert_eq!((company.fail_over("bangalore", true), company.begin()), (Ok(()), Ok(())));
        assert_eq!(company.hand_over(PersonId::SYSTEM, 3), Ok(()));
        assert_eq!((company.view().failovers_in_ids(HOME), company.view().failovers_in_ids(SPREAD)), (1, 0));
        for voters in [vec![3, 5], vec![3, 5, 4]].into_iter().take(if is_small { 1 } else { 2 }) {
            assert!(company.view().awaits_voters(HOME));
            let step = next_step(company.view(), |id| id > 2);
            assert!(matches!(step, Some(Step::AddReplica { shard: HOME, .. })), "{step:?}");
            let epoch = company.view().place(HOME).unwrap().epoch + 1;
            assert_eq!(company.run(PersonId::SYSTEM, MetaAction::SetPlacement { shard: HOME, voters, epoch }), Ok(()));
        }
        if is_small {
            assert!(company.view().awaits_voters(HOME), "two voters cannot survive the loss of one");
            assert_eq!(company.run(PersonId::SYSTEM, MetaAction::DecommissionNode(4)), Ok(()));
            assert!(!company.view().awaits_voters(HOME), "there is no third node");
        }
        for action in [MetaAction::RegisterNode(node(9)), MetaAction::ActivateNode(9)] {
            assert_eq!(company.run(PersonId::SYSTEM, action), Ok(()));
        }
        assert!(!company.view().awaits_voters(HOME), "a joining node does not block writes");
    }
}
