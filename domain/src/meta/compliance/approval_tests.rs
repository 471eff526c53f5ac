//! Tests the safeguards of feature level 3: password resets need approval, and users cannot end measures that concern
//! themselves.

use super::audit;
use crate::base::ids::{GroupId, HoldId, PersonId, ScopeId};
use crate::base::refusal::Refusal;
use crate::limits::{EMAIL_SETTLED_S, RESET_LIFE_US, REVOKE_COOLDOWN_S, SOLO_APPROVAL_US};
use crate::meta::command::MetaAction;
use crate::meta::command::account::AccountAction;
use crate::meta::command::audit::AuditAction;
use crate::meta::identity;
use crate::meta::model::approval::ApprovalAction;
use crate::meta::model::attributes::{Attribute, Attributes};
use crate::meta::model::audit::{Grant, Scope};
use crate::meta::model::credential::id_of_hash;
use crate::meta::model::extent::Extent;
use crate::meta::outcome::MetaOutcome;
use crate::meta::testkit::{ANN, BEN, CID, OLGA, OPERATE, World, invitation, two_operators};
use crate::rules::rule_id::RuleId;

const GROUP: GroupId = GroupId::from_bytes([6; 16]);
const HOLD: HoldId = HoldId::from_bytes([4; 16]);

fn reset(secret: [u8; 32], by: PersonId, guest: PersonId) -> AccountAction {
    let AccountAction::MakeCredential { id, kind, person, attributes, data } = invitation(secret, by, false) else {
        unreachable!("a credential")
    };
    let attributes = attributes.with(Attribute::Guest, guest.as_bytes());
    AccountAction::MakeCredential { id, kind, person, attributes, data }
}

// Promise two-person-rule: A single operator cannot sign in as another user: a password reset link needs a second
// approval, or is sent to the user's own address.
#[test]
fn each_password_reset_link_needs_its_own_approval() {
    let mut world = two_operators();
    assert_eq!(world.refused(OLGA, OPERATE, reset([1; 32], OLGA, ANN)), Refusal::SecondPerson);
    assert_eq!(
        world.refused(OLGA, OPERATE, AccountAction::RequestApproval(ApprovalAction::ResetPassword(BEN))),
        Refusal::IsOperator
    );
    world.ok(OLGA, OPERATE, AccountAction::RequestApproval(ApprovalAction::ResetPassword(ANN)));
    assert_eq!(
        world.refused(OLGA, OPERATE, AccountAction::RequestApproval(ApprovalAction::ResetPassword(ANN))),
        Refusal::SecondPerson,
        "already pending"
    );
    assert_eq!(world.refused(OLGA, OPERATE, reset([2; 32], OLGA, ANN)), Refusal::SecondPerson);
    world.ok(BEN, OPERATE, AccountAction::Approve(2));
    assert_eq!(world.refused(BEN, OPERATE, reset([3; 32], BEN, ANN)), Refusal::SecondPerson, "not the requester");
    world.ok(OLGA, OPERATE, reset([4; 32], OLGA, ANN));
    assert_eq!(world.refused(OLGA, OPERATE, reset([5; 32], OLGA, ANN)), Refusal::SecondPerson, "one link");
    world.ok(OLGA, OPERATE, AccountAction::RequestApproval(ApprovalAction::ResetPassword(ANN)));
    world.ok(BEN, OPERATE, AccountAction::Approve(3));
    world.now_us += RESET_LIFE_US;
    assert_eq!(world.refused(OLGA, OPERATE, reset([6; 32], OLGA, ANN)), Refusal::SecondPerson, "approval expired");
    let by_machine = reset([7; 32], PersonId::SYSTEM, ANN);
    world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, by_machine);
}

// Promise two-person-rule: Users cannot end a measure that concerns themselves, and a request is valid only while its
// requester has their role.
#[test]
fn users_cannot_end_scopes_or_holds_about_themselves() {
    let mut world = two_operators();
    world.ok(OLGA, OPERATE, AccountAction::MakeGroup { group: GROUP, attributes: named("Desk") });
    world.ok(OLGA, OPERATE, AccountAction::ChangeMembers { group: GROUP, add: vec![BEN], remove: vec![] });
    let (case, title) = ("7".to_owned(), "Ben".to_owned());
    let save =
        |closed| AccountAction::Audit(AuditAction::SaveCase { number: case.clone(), title: title.clone(), closed });
    world.ok(OLGA, OPERATE, save(false));
    let of_ben = Extent { people: vec![BEN], ..Extent::default() };
    for (number, extent) in [(2, of_ben.clone()), (3, Extent { groups: vec![GROUP], ..Extent::default() })] {
        let (scope, ends_us) = (ScopeId::from_bytes([number as u8; 16]), world.now_us + 3_600_000_000);
        let request = AuditAction::RequestScope {
            scope,
            case: case.clone(),
            auditor: CID,
            extent,
            ends_us,
            grant: Grant::Reading,
        };
        world.ok(OLGA, OPERATE, AccountAction::Audit(request));
        assert_eq!(world.refused(BEN, OPERATE, AccountAction::Reject(number)), Refusal::AboutYou);
        let end = || AccountAction::Audit(AuditAction::EndScope { scope });
        assert_eq!(world.refused(BEN, OPERATE, end()), Refusal::AboutYou);
        assert_eq!(world.refused(BEN, OPERATE, save(true)), Refusal::AboutYou);
        if number == 2 {
            assert_eq!(world.refused(BEN, OPERATE, AccountAction::Approve(number)), Refusal::AboutYou);
            world.ok(OLGA, OPERATE, end());
        } else {
            world.ok(BEN, OPERATE, AccountAction::Approve(number));
        }
    }
    let hold = AuditAction::PlaceHold { hold: HOLD, case: case.clone(), reason: "why".into(), extent: of_ben };
    world.ok(OLGA, OPERATE, AccountAction::Audit(hold));
    let lift = AccountAction::RequestApproval(ApprovalAction::LiftHold(HOLD));
    assert_eq!(world.refused(BEN, OPERATE, lift.clone()), Refusal::AboutYou);
    world.ok(OLGA, OPERATE, lift);
    assert_eq!(world.refused(BEN, OPERATE, AccountAction::Approve(4)), Refusal::AboutYou);
    world.ok(
        OLGA,
        OPERATE,
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: BEN, operator: false }),
    );
    assert_eq!(world.refused(BEN, OPERATE, AccountAction::Reject(5)), Refusal::AboutYou);
    world.ok(CID, OPERATE, AccountAction::Approve(5));
    assert!(!world.account(BEN).attributes.has(Attribute::Operator));
}

fn named(name: &str) -> Attributes {
    Attributes::default().with(Attribute::Name, name)
}

#[test]
fn request_records_an_operator_claim_that_the_sign_in_could_not() {
    let request = AccountAction::RequestApproval(ApprovalAction::SetOfficer { person: ANN, officer: true });
    let mut world = two_operators();
    world.ok(CID, OPERATE, request.clone());
    assert_eq!(world.refused(OLGA, OPERATE, AccountAction::Approve(2)), Refusal::AskerGone, "as in release 0.3");
    world.level = 4;
    world.ok(CID, OPERATE, AccountAction::Reject(2));
    assert_eq!(world.account(CID).attributes.number(Attribute::Claimed), None, "only a new request records it");
    world.ok(CID, OPERATE, request);
    world.ok(OLGA, OPERATE, AccountAction::Approve(3));
    assert!(world.account(ANN).attributes.has(Attribute::Officer));
}

// Promise two-person-rule.
#[test]
fn request_does_not_restore_a_revoked_operator_claim() {
    let mut world = two_operators();
    world.level = 4;
    let demote = ApprovalAction::SetOperator { person: BEN, operator: false };
    world.ok(OLGA, OPERATE, AccountAction::RequestApproval(demote));
    world.ok(CID, OPERATE, AccountAction::Approve(2));
    world.ok(BEN, OPERATE, AccountAction::RequestApproval(ApprovalAction::SetOfficer { person: ANN, officer: true }));
    assert_eq!(world.refused(OLGA, OPERATE, AccountAction::Approve(3)), Refusal::AskerGone);
}

// Promise two-person-rule.
#[test]
fn request_lapses_when_requester_loses_role() {
    let mut world = two_operators();
    world.ok(BEN, OPERATE, AccountAction::RequestApproval(ApprovalAction::SetOfficer { person: ANN, officer: true }));
    world.ok(BEN, OPERATE, invitation([8; 32], BEN, false));
    world.ok(
        OLGA,
        OPERATE,
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: BEN, operator: false }),
    );
    world.ok(CID, OPERATE, AccountAction::Approve(3));
    assert_eq!(world.refused(OLGA, OPERATE, AccountAction::Approve(2)), Refusal::AskerGone);
    world.ok(OLGA, OPERATE, AccountAction::Reject(2));
    let guest = PersonId::from_bytes([0x77; 16]);
    let attributes = Attributes::default().with(Attribute::UserName, "guest");
    let accept = AccountAction::AcceptInvitation {
        invitation: id_of_hash(&[8; 32]),
        person: guest,
        attributes,
        data: "x".into(),
    };
    assert_eq!(world.refused(guest, RuleId::InvitedEnter, accept), Refusal::CredentialUnknown);
    // Olga is now the only operator, so her request takes effect after a day, unless she has lost the role by then.
    world.ok(
        OLGA,
        OPERATE,
        AccountAction::RequestApproval(ApprovalAction::SetOperator { person: ANN, operator: true }),
    );
    world.now_us += SOLO_APPROVAL_US;
    world.ok(PersonId::SYSTEM, RuleId::ClusterKeepsItself, AccountAction::Approve(4));
    assert!(world.account(ANN).attributes.has(Attribute::Operator));
}

// Promise two-person-rule.
#[test]
fn revoking_another_operators_tokens_twice_in_a_day_needs_approval() {
    let mut world = two_operators();
    let epoch = |world: &World| world.meta.view().epoch_of(BEN).epoch;
    let end = |world: &mut World, by| {
        let revoke = MetaAction::RevokePerson { person: BEN, not_before_s: 0 };
        let done = world.run(by, OPERATE.number(), revoke);
        assert!(matches!(done, MetaOutcome::Committed { .. }), "{done:?}");
        epoch(world)
    };
    let first = end(&mut world, OLGA);
    assert_eq!((end(&mut world, OLGA), end(&mut world, OLGA)), (first, first), "a repeat needs approval");
    assert_eq!(end(&mut world, BEN), first + 1, "own tokens can always be revoked");
    world.ok(CID, OPERATE, AccountAction::Approve(2));
    assert_eq!(epoch(&world), first + 2);
    world.now_us += (REVOKE_COOLDOWN_S + 2) * 1_000_000;
    assert_eq!(end(&mut world, OLGA), first + 3);
}

// Promise audits-are-scoped: No auditor widens their own scope.
#[test]
fn scope_excludes_group_members_added_by_its_auditor() {
    let mut world = two_operators();
    world.ok(BEN, OPERATE, AccountAction::MakeGroup { group: GROUP, attributes: named("Desk") });
    let add = |person| AccountAction::ChangeMembers { group: GROUP, add: vec![person], remove: vec![] };
    world.ok(BEN, OPERATE, add(ANN));
    let scope = Scope {
        auditor: BEN,
        extent: Extent { groups: vec![GROUP], ..Extent::default() },
        requested_us: world.now_us + 1,
        ..Scope::default()
    };
    world.ok(BEN, OPERATE, add(CID));
    world.ok(OLGA, OPERATE, add(OLGA));
    let Ok(extent) = audit::resolve_scope(&world.rows, &scope);
    let mut people = extent.and_then(|extent| extent.people).expect("people");
    people.sort_unstable();
    assert_eq!(people, [OLGA, ANN]);
}

// Promise two-person-rule.
#[test]
fn reset_link_to_long_established_email_address_needs_no_approval() {
    let mut world = two_operators();
    let email = |address: &str| {
        let changes = Attributes::default().with(Attribute::Email, address);
        AccountAction::ChangeAccount { person: ANN, revision: 0, changes }
    };
    let system = RuleId::ClusterKeepsItself;
    let mail = |number, hash: u8| AccountAction::MailReset { approval: number, hash: [hash; 32] };
    world.ok(BEN, OPERATE, email("ann@example.com"));
    world.ok(OLGA, OPERATE, AccountAction::RequestApproval(ApprovalAction::ResetPassword(ANN)));
    assert_eq!(world.refused(PersonId::SYSTEM, system, mail(2, 1)), Refusal::SecondPerson, "the address is new");
    world.now_us += EMAIL_SETTLED_S * 1_000_000;
    assert_eq!(world.refused(OLGA, OPERATE, mail(2, 1)), Refusal::NotAllowed);
    world.ok(PersonId::SYSTEM, system, mail(2, 1));
    assert_eq!(world.refused(PersonId::SYSTEM, system, mail(2, 2)), Refusal::ActEnded, "one link");
    assert_eq!(world.refused(BEN, OPERATE, AccountAction::Approve(2)), Refusal::ActEnded);
    let accept = AccountAction::AcceptInvitation {
        invitation: id_of_hash(&[1; 32]),
        person: PersonId::from_bytes([0x77; 16]),
        attributes: Attributes::default(),
        data: "$argon2id$".into(),
    };
    world.ok(ANN, RuleId::InvitedEnter, accept);

    world.level = crate::level::GOVERNED_CONTENT;
    world.ok(OLGA, OPERATE, AccountAction::RequestApproval(ApprovalAction::ResetPassword(ANN)));
    world.ok(PersonId::SYSTEM, system, mail(3, 3));
    let link = identity::read::credential(&world.rows, id_of_hash(&[3; 32])).unwrap().unwrap();
    assert!(!link.attributes.has(Attribute::Name), "erasure would miss a copy of the name");
}
