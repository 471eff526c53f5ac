//! Tests that merged accounts count as one user, and that a suspended user stays locked out.

use super::tests::{ANN, BEN, CID, OLGA, World};
use super::*;
use crate::base::ids::{RequestId, ShardId};
use crate::crypto::sealed::{Body, Salt};
use crate::level::ACCOUNTS_NAME_HOLDERS;
use crate::lookup::leaf::leaf;
use crate::meta::{MetaAction, MetaBatch, MetaOutcome};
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
    world.ok(CID, OPERATE, AccountAction::AskAct(Deed::SetOperator { person: ANN, operator: true }));
    world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, link(BEN, "id-cid"));
    assert_eq!(world.refused(BEN, OPERATE, AccountAction::ConfirmAct(1)), Refusal::OwnAct);
    // The same applies to an id without an account, and across several merges.
    let nobody = PersonId::from_bytes([0xd1; 16]);
    let enroll = MetaAction::EnrollPerson { person: nobody, issuer: "https://id".into(), subject: "old".into() };
    world.run(PersonId::SYSTEM, 18, enroll);
    world.ok(nobody, OPERATE, AccountAction::AskAct(Deed::SetOperator { person: OLGA, operator: false }));
    world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, link(CID, "old"));
    for same in [BEN, CID] {
        assert_eq!(world.refused(same, OPERATE, AccountAction::ConfirmAct(2)), Refusal::OwnAct);
    }
    assert_eq!(
        [nobody, CID, BEN, ANN].map(|person| voice_of(&world.rows, person)),
        [Ok(BEN), Ok(BEN), Ok(BEN), Ok(ANN)]
    );
    world.ok(OLGA, OPERATE, AccountAction::ConfirmAct(1));
}

// Promise brake-stops-spread.
#[test]
fn only_an_operator_can_lift_a_suspension() {
    let mut world = World::with_operator();
    let cut = Attributes::default().with(Attribute::Cut, "a stolen account");
    for rule in [RuleId::DirectoryKeepsPeople, RuleId::PeopleKeepAccounts] {
        assert_eq!(world.refused(ANN, rule, change(ANN, cut.clone())), Refusal::InvalidContent);
    }
    assert_eq!(world.refused(BEN, OPERATE, change(OLGA, cut.clone())), Refusal::IsOperator);
    let told = world.meta.view().revision;
    world.ok(OLGA, OPERATE, change(ANN, cut.clone()));
    assert_eq!(world.meta.view().revision, told + 1, "routers are notified");
    let epoch = |world: &World| world.meta.view().epoch_of(ANN).epoch;
    assert_eq!((epoch(&world), world.account(ANN).attributes.has(Attribute::Inactive)), (1, true));
    let there = Attributes::default().with(Attribute::Inactive, []).with(Attribute::Title, "Boss");
    world.ok(CID, RuleId::DirectoryKeepsPeople, change(ANN, there.clone()));
    let known = world.account(ANN).attributes;
    assert!(known.has(Attribute::Inactive) && known.text(Attribute::Title) == "Boss", "only the title changes");
    world.ok(OLGA, OPERATE, change(ANN, cut));
    assert_eq!(epoch(&world), 2, "suspending again revokes newer tokens");
    world.ok(OLGA, OPERATE, change(ANN, there));
    let known = world.account(ANN).attributes;
    assert!(!known.has(Attribute::Inactive) && !known.has(Attribute::Cut));
}

#[test]
fn only_operators_set_a_users_throttle_limit() {
    let mut world = World::with_operator();
    let mut reach = Attributes::default();
    reach.set_number(Attribute::Reach, Some(5_000));
    assert_eq!(world.refused(ANN, RuleId::PeopleKeepAccounts, change(ANN, reach.clone())), Refusal::InvalidContent);
    let mut bot = reach.clone().with(Attribute::Owner, ANN.as_bytes());
    bot.set_flag(Attribute::Bot, true);
    let (person, issuer, subject) = (PersonId::from_bytes([0xb0; 16]), "hansard".into(), "1".into());
    let make = AccountAction::MakeAccount { person, issuer, subject, attributes: bot };
    assert_eq!(world.refused(ANN, RuleId::PeopleKeepAccounts, make), Refusal::InvalidContent);
    world.ok(OLGA, OPERATE, change(ANN, reach));
    assert_eq!(world.account(ANN).attributes.number(Attribute::Reach), Some(5_000));
}

/// Returns the action that records the identity provider's operator claim for a user.
fn claimed(world: &World, person: PersonId) -> AccountAction {
    let mut changes = Attributes::default();
    changes.set_number(Attribute::Claimed, Some(world.now_us / 1_000_000));
    change(person, changes)
}

#[test]
fn operator_by_role_claim_counts_as_approver() {
    let mut world = World::with_operator();
    world.ok(ANN, RuleId::PeopleKeepAccounts, claimed(&world, ANN));
    world.ok(OLGA, OPERATE, AccountAction::AskAct(Deed::SetOperator { person: BEN, operator: true }));
    let Ok(Some(waits)) = act(&world.rows, 1) else { panic!("no request") };
    assert_eq!(waits.alone_us, 0, "the request needs Ann's approval");
    world.ok(ANN, OPERATE, AccountAction::ConfirmAct(1));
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
fn non_approvers_cannot_learn_which_requests_exist() {
    let mut world = World::with_operator();
    world.ok(OLGA, OPERATE, AccountAction::AskAct(Deed::SetOperator { person: BEN, operator: true }));
    for number in [1, 2] {
        let answer = AccountAction::RefuseAct(number);
        assert_eq!(world.refused(CID, RuleId::OfficersKeepRecords, answer), Refusal::NotOperator);
    }
}

#[test]
fn account_creation_entry_names_the_already_enrolled_id() {
    let mut world = World::with_operator();
    let [came, drawn] = [0xd1, 0xd2].map(|byte| PersonId::from_bytes([byte; 16]));
    let (issuer, subject) = ("https://id".to_owned(), "ravi".to_owned());
    let enroll = MetaAction::EnrollPerson { person: came, issuer: issuer.clone(), subject: subject.clone() };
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
        action: MetaAction::Account(make(drawn)),
    };
    for again in [false, true] {
        let Ok(applied) = world.meta.apply(&world.rows, &[&MetaBatch { commands: vec![command.clone()] }]);
        world.rows.commit(&applied.changes);
        assert!(
            matches!(applied.outcomes[0], MetaOutcome::Committed { repeated, .. } if repeated == again),
            "{:?}",
            applied.outcomes
        );
    }
    assert_eq!(world.account(came).attributes.text(Attribute::Name), "Ravi Kumar");
    let Ok(size) = crate::lookup::record::record_size(&world.rows);
    let Ok(Some(entry)) = leaf(&world.rows, ShardId::META, size - 1) else { panic!("an entry") };
    let Body::Kept { content, .. } = &entry.body else { panic!("the content is missing") };
    assert_eq!(entry.header.person, Some(came));
    assert_eq!(content.open(), make(came).content());
}
