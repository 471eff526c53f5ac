//! Tests that a wrong clock neither purges credentials nor approves requests early.

use super::*;
use crate::meta::command::MetaAction;
use crate::meta::model::audit::TrustedTime;
use crate::meta::outcome::MetaOutcome;
use crate::meta::rows::approvals;

// Promise holds-preserve.
#[test]
fn expired_credentials_are_purged_only_by_trusted_time() {
    let mut world = world_with_case();
    world.level = 3;
    let trusted_us = world.now_us;
    let note = |revision, trusted_us| {
        MetaAction::RecordTime(TrustedTime { revision, trusted_us, clock_us: trusted_us, clock_agreed_for_us: 0 })
    };
    let refused = |outcome| matches!(outcome, MetaOutcome::Refused(_));
    assert!(refused(world.run(ANN, OPERATOR.number(), note(1, trusted_us))));
    assert!(!refused(world.run(PersonId::SYSTEM, 0, note(1, trusted_us))));
    assert!(refused(world.run(PersonId::SYSTEM, 0, note(1, i64::MAX))), "the revision is stale");
    let token = |secret: u8, ends_s| {
        let mut attributes = Attributes::default().with(Attribute::SecretHash, [secret; 32]);
        attributes.set_number(Attribute::ExpiresS, Some(ends_s));
        let (id, kind) = (id_of_hash(&[secret; 32]), CredentialKind::Token);
        AccountAction::MakeCredential { id, kind, person: BEN, attributes, data: Default::default() }
    };
    let kept = |world: &World| identity::read::credential(&world.rows, id_of_hash(&[1; 32]));
    let hour_s = 3_600;
    world.ok(BEN, RuleId::PeopleKeepAccounts, token(1, trusted_us / 1_000_000 + hour_s));
    // The leader's clock is a year ahead.
    world.now_us += 365 * 24 * HOUR_US;
    let later_s = world.now_us / 1_000_000 + hour_s;
    world.ok(BEN, RuleId::PeopleKeepAccounts, token(2, later_s));
    assert!(kept(&world).is_ok_and(|found| found.is_some()));
    world.ok(OLGA, OPERATOR, AccountAction::RequestApproval(ApprovalAction::TrustClocks { time_us: world.now_us }));
    world.ok(BEN, OPERATOR, AccountAction::Approve(2));
    world.ok(BEN, RuleId::PeopleKeepAccounts, token(3, later_s));
    assert!(kept(&world).is_ok_and(|found| found.is_none()));
}

#[test]
fn slow_clock_does_not_shorten_auto_approval_delay() {
    let mut world = World::with_operator();
    world.level = 3;
    let trusted_us = world.now_us + 72 * HOUR_US;
    let noted = TrustedTime { revision: 1, trusted_us, clock_us: trusted_us, clock_agreed_for_us: 0 };
    world.run(PersonId::SYSTEM, 0, MetaAction::RecordTime(noted));
    world.ok(
        OLGA,
        OPERATOR,
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: ANN, operator: true }),
    );
    let Ok(open) = approvals::open_approval_requests(&world.rows);
    assert_eq!(open[0].1.auto_approve_us, trusted_us + 24 * HOUR_US);
}
