//! Tests that merged accounts count as one user, and that a suspended user stays locked out.

use crate::base::ids::{PersonId, RequestId, ShardId};
use crate::base::refusal::Refusal;
use crate::crypto::envelope::{Body, Salt};
use crate::level::ACCOUNTS_NAME_HOLDERS;
use crate::lookup::leaf::leaf;
use crate::meta::command::account::AccountAction;
use crate::meta::command::{MetaAction, MetaBatch, MetaCommand};
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::credential::{CredentialKind, password_id};
use crate::meta::outcome::MetaOutcome;
use crate::meta::rows::approvals::approval_request;
use crate::meta::rows::users::principal_of;
use crate::meta::testkit::{ANN, BEN, CID, OLGA, World};
use crate::rules::rule_id::RuleId;

const OPERATE: RuleId = RuleId::OperatorsOperate;

fn link(person: PersonId, subject: &str) -> AccountAction {
    AccountAction::LinkSubject { person, issuer: "https://id".into(), subject: subject.into() }
}

fn change(person: PersonId, changes: Attributes) -> AccountAction {
    AccountAction::ChangeAccount { person, revision: 0, changes }
}

#[test]
fn merged_account_cannot_approve_its_predecessors_request() {
    let mut world = World::with_operator();
    world.ok(CID, OPERATE, AccountAction::RequestApproval(ApprovalAction::SetOperator { person: ANN, operator: true }));
    world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, link(BEN, "id-cid"));
    assert_eq!(world.refused(BEN, OPERATE, AccountAction::Approve(1)), Refusal::OwnAct);
    // The same applies to an id without an account, and across several merges.
    let no_account = PersonId::from_bytes([0xd1; 16]);
    let enroll = MetaAction::EnrollPerson { person: no_account, issuer: "https://id".into(), subject: "old".into() };
    world.run(PersonId::SYSTEM, 18, enroll);
    world.ok(
        no_account,
        OPERATE,
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: OLGA, operator: false }),
    );
    world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, link(CID, "old"));
    for same in [BEN, CID] {
        assert_eq!(world.refused(same, OPERATE, AccountAction::Approve(2)), Refusal::OwnAct);
    }
    assert_eq!(
        [no_account, CID, BEN, ANN].map(|person| principal_of(&world.rows, person)),
        [Ok(BEN), Ok(BEN), Ok(BEN), Ok(ANN)]
    );
    world.ok(OLGA, OPERATE, AccountAction::Approve(1));
}

// Promise throttle-stops-spam.
#[test]
fn only_an_operator_can_lift_a_suspension() {
    let mut world = World::with_operator();
    let suspend = Attributes::default().with(Attribute::Cut, "a stolen account");
    for rule in [RuleId::DirectoryKeepsPeople, RuleId::PeopleKeepAccounts] {
        assert_eq!(world.refused(ANN, rule, change(ANN, suspend.clone())), Refusal::InvalidContent);
    }
    assert_eq!(world.refused(BEN, OPERATE, change(OLGA, suspend.clone())), Refusal::IsOperator);
    let revision = world.meta.view().revision;
    world.ok(OLGA, OPERATE, change(ANN, suspend.clone()));
    assert_eq!(world.meta.view().revision, revision + 1, "routers are notified");
    let epoch = |world: &World| world.meta.view().epoch_of(ANN).epoch;
    assert_eq!((epoch(&world), world.account(ANN).attributes.has(Attribute::Inactive)), (1, true));
    let reactivate = Attributes::default().with(Attribute::Inactive, []).with(Attribute::Title, "Boss");
    world.ok(CID, RuleId::DirectoryKeepsPeople, change(ANN, reactivate.clone()));
    let attributes = world.account(ANN).attributes;
    assert!(
        attributes.has(Attribute::Inactive) && attributes.text(Attribute::Title) == "Boss",
        "only the title changes"
    );
    world.ok(OLGA, OPERATE, change(ANN, suspend));
    assert_eq!(epoch(&world), 2, "suspending again revokes newer tokens");
    world.ok(OLGA, OPERATE, change(ANN, reactivate));
    let attributes = world.account(ANN).attributes;
    assert!(!attributes.has(Attribute::Inactive) && !attributes.has(Attribute::Cut));
}

#[test]
fn only_operators_set_a_users_throttle_limit() {
    let mut world = World::with_operator();
    let mut limit = Attributes::default();
    limit.set_number(Attribute::Reach, Some(5_000));
    assert_eq!(world.refused(ANN, RuleId::PeopleKeepAccounts, change(ANN, limit.clone())), Refusal::InvalidContent);
    let mut bot = limit.clone().with(Attribute::Owner, ANN.as_bytes());
    bot.set_flag(Attribute::Bot, true);
    let (person, issuer, subject) = (PersonId::from_bytes([0xb0; 16]), "hansard".into(), "1".into());
    let make = AccountAction::MakeAccount { person, issuer, subject, attributes: bot };
    assert_eq!(world.refused(ANN, RuleId::PeopleKeepAccounts, make), Refusal::InvalidContent);
    world.ok(OLGA, OPERATE, change(ANN, limit));
    assert_eq!(world.account(ANN).attributes.number(Attribute::Reach), Some(5_000));
}

/// Returns the action that records the identity provider's operator claim for a user.
fn claimed(world: &World, person: PersonId) -> AccountAction {
    let mut changes = Attributes::default();
    changes.set_number(Attribute::Claimed, Some(world.now_us / 1_000_000));
    change(person, changes)
}

#[test]
fn operator_named_by_identity_provider_counts_as_approver() {
    let mut world = World::with_operator();
    world.ok(ANN, RuleId::PeopleKeepAccounts, claimed(&world, ANN));
    world.ok(
        OLGA,
        OPERATE,
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: BEN, operator: true }),
    );
    let Ok(Some(pending)) = approval_request(&world.rows, 1) else { panic!("no request") };
    assert_eq!(pending.auto_approve_us, 0, "the request needs Ann's approval");
    world.ok(ANN, OPERATE, AccountAction::Approve(1));
    assert!(world.account(BEN).attributes.has(Attribute::Operator));
}

#[test]
fn operator_cannot_revoke_another_operators_password() {
    let mut world = World::with_operator();
    world.ok(ANN, RuleId::PeopleKeepAccounts, claimed(&world, ANN));
    let password = AccountAction::MakeCredential {
        id: password_id(ANN),
        kind: CredentialKind::Password,
        person: ANN,
        attributes: Attributes::default(),
        data: "$argon2id$".into(),
    };
    world.ok(ANN, RuleId::PeopleKeepAccounts, password);
    let end = AccountAction::EndCredential(password_id(ANN));
    assert_eq!(world.refused(OLGA, OPERATE, end.clone()), Refusal::IsOperator);
    world.ok(ANN, RuleId::PeopleKeepAccounts, end);
}

#[test]
fn non_approvers_cannot_learn_which_approval_requests_exist() {
    let mut world = World::with_operator();
    world.ok(
        OLGA,
        OPERATE,
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: BEN, operator: true }),
    );
    for number in [1, 2] {
        let reject = AccountAction::Reject(number);
        assert_eq!(world.refused(CID, RuleId::OfficersKeepRecords, reject), Refusal::NotOperator);
    }
}

#[test]
fn account_creation_entry_names_the_already_enrolled_id() {
    let mut world = World::with_operator();
    let [enrolled, proposed] = [0xd1, 0xd2].map(|byte| PersonId::from_bytes([byte; 16]));
    let (issuer, subject) = ("https://id".to_owned(), "ravi".to_owned());
    let enroll = MetaAction::EnrollPerson { person: enrolled, issuer: issuer.clone(), subject: subject.clone() };
    world.run(PersonId::SYSTEM, 18, enroll);
    let attributes = Attributes::default().with(Attribute::Name, "Ravi Kumar");
    let make = |person| AccountAction::MakeAccount {
        person,
        issuer: issuer.clone(),
        subject: subject.clone(),
        attributes: attributes.clone(),
    };
    let command = MetaCommand {
        request: RequestId::from_bytes([0xee; 16]),
        actor: CID,
        stamp_us: world.now_us,
        level: ACCOUNTS_NAME_HOLDERS,
        rule: RuleId::DirectoryKeepsPeople.number(),
        salt: Salt([9; 32]),
        action: MetaAction::Account(make(proposed)),
    };
    for is_retry in [false, true] {
        let Ok(applied) = world.meta.apply(&world.rows, &[&MetaBatch { commands: vec![command.clone()] }]);
        world.rows.commit(&applied.changes);
        assert!(
            matches!(applied.outcomes[0], MetaOutcome::Committed { repeated, .. } if repeated == is_retry),
            "{:?}",
            applied.outcomes
        );
    }
    assert_eq!(world.account(enrolled).attributes.text(Attribute::Name), "Ravi Kumar");
    let Ok(size) = crate::lookup::record::record_size(&world.rows);
    let Ok(Some(entry)) = leaf(&world.rows, ShardId::META, size - 1) else { panic!("an entry") };
    let Body::Kept { content, .. } = &entry.body else { panic!("the content is missing") };
    assert_eq!(entry.header.person, Some(enrolled));
    assert_eq!(content.open(), make(enrolled).content());
}
