//! Tests what an operator can do with a directory token, and what needs a second approval.

use super::directory_token::{SIGN_INS_OPEN_US, first_sign_in_change};
use super::read::find_person;
use crate::base::ids::{PersonId, ScopeId};
use crate::base::refusal::Refusal;
use crate::limits::EMAIL_SETTLED_S;
use crate::meta::command::account::AccountAction;
use crate::meta::command::audit::AuditAction;
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::audit::Grant;
use crate::meta::model::credential::id_of_hash;
use crate::meta::model::extent::Extent;
use crate::meta::testkit::{ANN, BEN, CID, OLGA, World, invitation, two_operators};
use crate::rules::rule_id::RuleId;

const DIRECTORY: RuleId = RuleId::DirectoryKeepsPeople;
const OPERATE: RuleId = RuleId::OperatorsOperate;
const ISSUER: &str = "https://id";
const BOT: PersonId = PersonId::from_bytes([0xd1; 16]);
const NEW: PersonId = PersonId::from_bytes([0xe1; 16]);

/// Returns a world in which Olga and Ben are operators, and Ben owns the directory's bot.
fn with_directory() -> World {
    let mut world = two_operators();
    let attributes = Attributes::default().with(Attribute::Bot, [1]).with(Attribute::Owner, BEN.as_bytes());
    world.ok(BEN, RuleId::PeopleKeepAccounts, make(BOT, "bot", attributes));
    world
}

fn make(person: PersonId, subject: &str, attributes: Attributes) -> AccountAction {
    AccountAction::MakeAccount { person, issuer: ISSUER.into(), subject: subject.into(), attributes }
}

fn link(person: PersonId, subject: &str) -> AccountAction {
    AccountAction::LinkSubject { person, issuer: ISSUER.into(), subject: subject.into() }
}

fn change(person: PersonId, attribute: Attribute, value: impl AsRef<[u8]>) -> AccountAction {
    AccountAction::ChangeAccount { person, revision: 0, changes: Attributes::default().with(attribute, value) }
}

fn linked_person(world: &World, subject: &str) -> Option<PersonId> {
    let Ok(found) = find_person(&world.rows, ISSUER, subject);
    found.map(|found| found.person)
}

// Promise two-person-rule.
#[test]
fn directory_may_replace_subject_only_before_first_sign_in() {
    let mut world = with_directory();
    world.ok(BOT, DIRECTORY, make(NEW, "nickname", Attributes::default().with(Attribute::UserName, "new")));
    world.ok(BOT, DIRECTORY, link(NEW, "spare"));
    world.ok(BOT, DIRECTORY, link(NEW, "oid"));
    assert_eq!(["nickname", "spare", "oid"].map(|subject| linked_person(&world, subject)), [None, None, Some(NEW)]);
    let first_sign_in = AccountAction::ChangeAccount { person: NEW, revision: 0, changes: first_sign_in_change() };
    world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, first_sign_in);
    assert_eq!(world.account(NEW).revision, 1, "the directory sees no change");
    assert_eq!(world.refused(BOT, DIRECTORY, link(NEW, "spare")), Refusal::SecondPerson);
    assert_eq!(world.refused(BOT, DIRECTORY, change(NEW, Attribute::Awaited, [1; 32])), Refusal::InvalidContent);
}

#[test]
fn linking_second_subject_needs_approval_and_excludes_auditors() {
    let mut world = with_directory();
    assert_eq!(world.refused(BOT, DIRECTORY, link(ANN, "spare")), Refusal::SecondPerson);
    let request = AccountAction::RequestApproval(ApprovalAction::ChangeSignIns(BOT));
    assert_eq!(
        world.refused(OLGA, OPERATE, request.clone()),
        Refusal::InvalidAction,
        "Ben could approve it for his own directory"
    );
    world.ok(BOT, DIRECTORY, request.clone());
    assert_eq!(world.refused(BOT, DIRECTORY, request), Refusal::SecondPerson, "already pending");
    assert_eq!(world.refused(BEN, OPERATE, AccountAction::Approve(2)), Refusal::OwnAct);
    world.ok(OLGA, OPERATE, AccountAction::Approve(2));
    assert_eq!(
        world.refused(BEN, DIRECTORY, link(ANN, "spare")),
        Refusal::SecondPerson,
        "approved for another directory"
    );
    world.ok(BOT, DIRECTORY, link(ANN, "spare"));
    assert_eq!(linked_person(&world, "spare"), Some(ANN));

    let case = "7".to_owned();
    let save = AuditAction::SaveCase { number: case.clone(), title: "Ann".into(), closed: false };
    world.ok(OLGA, OPERATE, AccountAction::Audit(save));
    let (scope, ends_us) = (ScopeId::from_bytes([3; 16]), world.now_us + 3_600_000_000);
    let extent = Extent { people: vec![ANN], ..Extent::default() };
    let request = AuditAction::RequestScope { scope, case, auditor: CID, extent, ends_us, grant: Grant::Reading };
    world.ok(OLGA, OPERATE, AccountAction::Audit(request));
    world.ok(BEN, OPERATE, AccountAction::Approve(3));
    assert_eq!(world.refused(BOT, DIRECTORY, link(CID, "another")), Refusal::IsOperator);

    world.now_us += SIGN_INS_OPEN_US;
    assert_eq!(world.refused(BOT, DIRECTORY, link(ANN, "another")), Refusal::SecondPerson, "the approval lasts a day");
}

#[test]
fn directory_token_needs_approval_to_lock_out_operator() {
    let mut world = with_directory();
    world.ok(
        OLGA,
        OPERATE,
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: CID, operator: true }),
    );
    world.ok(BEN, OPERATE, AccountAction::Approve(2));
    world.ok(BOT, DIRECTORY, change(ANN, Attribute::Inactive, [1]));
    assert_eq!(world.refused(BOT, DIRECTORY, change(OLGA, Attribute::Inactive, [1])), Refusal::IsOperator);
    assert_eq!(world.refused(BOT, DIRECTORY, change(OLGA, Attribute::UserName, "nobody")), Refusal::SecondPerson);
    world.ok(BOT, DIRECTORY, change(CID, Attribute::UserName, "renamed, as Cid has no password"));

    let epoch = |world: &World| world.meta.view().epoch_of(OLGA).epoch;
    let (before, request) = (epoch(&world), AccountAction::RequestApproval(ApprovalAction::LockOut(OLGA)));
    world.ok(BOT, DIRECTORY, request.clone());
    world.ok(BEN, OPERATE, AccountAction::Reject(3));
    world.ok(BOT, DIRECTORY, request);
    assert_eq!(epoch(&world), before + 1, "repeated requests do not block others");
    assert_eq!(world.refused(OLGA, OPERATE, AccountAction::Reject(4)), Refusal::AboutYou);
    assert_eq!(world.refused(BEN, OPERATE, AccountAction::Approve(4)), Refusal::OwnAct);
    assert!(!world.account(OLGA).attributes.has(Attribute::Inactive));
    world.ok(CID, OPERATE, AccountAction::Approve(4));
    assert!(world.account(OLGA).attributes.has(Attribute::Inactive));
    assert_eq!(epoch(&world), before + 2);
    world.ok(BOT, DIRECTORY, change(OLGA, Attribute::UserName, ""));
}

#[test]
fn ldap_sync_locks_out_operator_without_approval() {
    let mut world = with_directory();
    let by_ldap = make(NEW, "directory by LDAP", Attributes::default().with(Attribute::Bot, [1]));
    world.ok(PersonId::SYSTEM, DIRECTORY, by_ldap);
    world.ok(NEW, DIRECTORY, change(OLGA, Attribute::Inactive, [1]));
}

// Promise two-person-rule.
#[test]
fn reset_link_is_not_mailed_to_address_set_by_requester() {
    let mut world = with_directory();
    world.ok(BOT, DIRECTORY, change(ANN, Attribute::Email, "ben@example.com"));
    world.now_us += EMAIL_SETTLED_S * 1_000_000;
    world.ok(BEN, OPERATE, AccountAction::RequestApproval(ApprovalAction::ResetPassword(ANN)));
    let mail = AccountAction::MailReset { approval: 2, hash: [1; 32] };
    assert_eq!(world.refused(PersonId::SYSTEM, RuleId::ClusterKeepsItself, mail), Refusal::SecondPerson);
}

// Promise two-person-rule.
#[test]
fn the_creator_of_an_account_cannot_send_a_reset_link_to_its_first_address() {
    for (level, is_invited) in [(3, false), (4, false), (4, true)] {
        let mut world = with_directory();
        world.level = level;
        let attributes = Attributes::default().with(Attribute::UserName, "new");
        if is_invited {
            let mut invite = invitation([5; 32], BEN, false);
            if let AccountAction::MakeCredential { attributes, .. } = &mut invite {
                attributes.set(Attribute::Email, "ben@example.com");
            }
            world.ok(BEN, OPERATE, invite);
            let (invitation, data) = (id_of_hash(&[5; 32]), "hash".into());
            world.ok(
                NEW,
                RuleId::InvitedEnter,
                AccountAction::AcceptInvitation { invitation, person: NEW, attributes, data },
            );
        } else {
            world.ok(BOT, DIRECTORY, make(NEW, "new", attributes.with(Attribute::Email, "ben@example.com")));
        }
        world.level = 4;
        world.now_us += EMAIL_SETTLED_S * 1_000_000;
        world.ok(BEN, OPERATE, AccountAction::RequestApproval(ApprovalAction::ResetPassword(NEW)));
        let mail = AccountAction::MailReset { approval: 2, hash: [1; 32] };
        assert_eq!(world.refused(PersonId::SYSTEM, RuleId::ClusterKeepsItself, mail), Refusal::SecondPerson);
    }
}
