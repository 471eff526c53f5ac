//! Tests of the links that activate an invited account or reset a password, and the golden file of invitations.

use super::{
    AccountAction, Attribute, Attributes, CredentialKind, LinkPurpose, credential, credentials_of, id_of_hash,
    may_request_reset, password_id, person_by_user_name, requested_link, requested_links, totp_id,
};
use crate::base::ids::PersonId;
use crate::base::refusal::Refusal;
use crate::limits::{EMAIL_SETTLED_S, INVITATION_LIFE_S, LINK_MAIL_PAUSE_US, MAX_CREDENTIALS, RESET_LIFE_US};
use crate::meta::MetaAction;
use crate::meta::compliance::approvals::ApprovalAction;
use crate::meta::compliance::policy::Zone;
use crate::meta::rows::approvals::open_approval_requests;
use crate::meta::testkit::guests::{
    ADDRESS, DAY_US, EVE, GIL, GUS, SPONSOR, SYSTEM, change, create_link, guest, invite, request_link, set_end,
    sponsored_by,
};
use crate::meta::testkit::{ANN, BEN, CID, OLGA, OPERATE, World, invitation, token};
use crate::properties::golden::{GUEST_REFUSALS, golden, refusal_lines, rows_of};
use crate::rules::rule_id::RuleId;

const CLUSTER: RuleId = RuleId::ClusterKeepsItself;
const OWN: RuleId = RuleId::PeopleKeepAccounts;
const VOID: Result<(), Refusal> = Err(Refusal::CredentialUnknown);

/// Returns a world in which Ann has a link for Gus, whose secret is 1.
fn with_link() -> World {
    let mut world = World::with_invited_guest();
    world.ok(ANN, SPONSOR, create_link(GUS, 1));
    world
}

/// Returns a world in which Olga has e-mailed Eve a link, whose secret is 1.
fn with_invited_employee() -> World {
    let mut world = World::with_sponsor();
    world.ok(OLGA, OPERATE, invite(OLGA, EVE, Attributes::default()));
    world.mail_link(OLGA, EVE, 1);
    world
}

fn password(world: &World, person: PersonId) -> Option<String> {
    let found = credential(&world.rows, password_id(person)).unwrap();
    found.map(|found| String::from_utf8_lossy(&found.data).into_owned())
}

/// Has Olga request a change, and returns the request's number.
fn request_approval(world: &mut World, action: ApprovalAction) -> u64 {
    world.ok(OLGA, OPERATE, AccountAction::RequestApproval(action));
    open_approval_requests(&world.rows).unwrap()[0].0
}

/// Has Olga create an approved reset link, whose secret is 9.
fn create_operators_link(world: &mut World, person: PersonId) {
    let number = request_approval(world, ApprovalAction::ResetPassword(person));
    world.ok(BEN, OPERATE, AccountAction::Approve(number));
    let mut link = invitation([9; 32], OLGA, false);
    if let AccountAction::MakeCredential { attributes, .. } = &mut link {
        attributes.set(Attribute::Guest, person.as_bytes());
    }
    world.ok(OLGA, OPERATE, link);
}

#[test]
fn link_works_once() {
    let mut world = with_link();
    assert_eq!(world.accept(CID, 1, "gus"), VOID, "it leads only to its own account");
    assert_eq!(world.accept(GUS, 1, ""), Err(Refusal::InvalidContent));
    assert_eq!(world.accept(GUS, 1, "OLGA"), Err(Refusal::NameTaken));
    assert_eq!(world.accept(GUS, 1, "gus"), Ok(()));
    assert_eq!(person_by_user_name(&world.rows, "gus").unwrap().map(|found| found.person), Some(GUS));
    assert_eq!((password(&world, GUS).as_deref(), world.has(GUS, Attribute::InvitedBy)), (Some("hash 1"), false));
    assert_eq!(world.accept(GUS, 1, "gus"), VOID);
    for action in [create_link(GUS, 2), request_link(GUS)] {
        assert_eq!(world.refused(ANN, SPONSOR, action), Refusal::AlreadyAccepted);
    }
}

#[test]
fn new_link_replaces_the_earlier_one() {
    let mut world = with_link();
    world.mail_link(ANN, GUS, 2);
    world.ok(ANN, SPONSOR, create_link(GUS, 3));
    assert_eq!(credentials_of(&world.rows, GUS).unwrap().len(), 1);
    assert_eq!([1, 2, 3].map(|secret| world.accept(GUS, secret, "gus")), [VOID, VOID, Ok(())]);
}

#[test]
fn invitation_expires_after_a_week() {
    for (margin_s, expected) in [(2, Ok(())), (0, VOID)] {
        let mut world = with_link();
        world.now_us += (INVITATION_LIFE_S - margin_s) * 1_000_000;
        assert_eq!(world.accept(GUS, 1, "gus"), expected);
    }
}

#[test]
fn each_request_yields_one_e_mail_and_must_wait_for_the_pause() {
    let mut world = World::with_invited_guest();
    let waiting = |world: &World| {
        (requested_links(&world.rows, None, 9).unwrap(), requested_link(&world.rows, GUS, world.now_us).unwrap())
    };
    assert_eq!(world.refused(SYSTEM, CLUSTER, create_link(GUS, 1)), Refusal::NotSponsor, "none was requested");
    world.ok(ANN, SPONSOR, request_link(GUS));
    let requested_us = world.now_us;
    assert_eq!(waiting(&world), (vec![GUS], Some(LinkPurpose::Invitation)));
    assert_eq!(requested_links(&world.rows, Some(GUS), 9), Ok(vec![]));
    world.ok(SYSTEM, CLUSTER, create_link(GUS, 1));
    assert_eq!(waiting(&world), (vec![], None));
    assert_eq!(world.refused(SYSTEM, CLUSTER, create_link(GUS, 2)), Refusal::NotSponsor);

    world.now_us = requested_us + LINK_MAIL_PAUSE_US - 2_000;
    assert_eq!(world.refused(ANN, SPONSOR, request_link(GUS)), Refusal::MailedRecently);
    world.ok(ANN, SPONSOR, request_link(GUS));
    world.now_us += INVITATION_LIFE_S * 1_000_000;
    assert_eq!(waiting(&world).1, None, "an old request lapses");
    assert_eq!(world.refused(SYSTEM, CLUSTER, create_link(GUS, 2)), Refusal::NotSponsor);
}

#[test]
fn link_is_void_once_the_policy_no_longer_names_its_sponsor() {
    let mut world = with_link();
    world.activate(sponsored_by(&[CID]));
    assert_eq!(world.accept(GUS, 1, "gus"), VOID);
}

// Promise revoked-within-a-second: The account may have been suspended because it was stolen.
#[test]
fn link_stays_void_after_its_sponsor_or_guest_is_reactivated() {
    for user in [ANN, GUS] {
        let mut world = with_link();
        world.ok(OLGA, OPERATE, change(user, Attribute::Inactive, [1]));
        assert_eq!(world.accept(GUS, 1, "gus"), VOID);
        world.ok(OLGA, OPERATE, change(user, Attribute::Inactive, []));
        assert_eq!(credential(&world.rows, id_of_hash(&[1; 32])), Ok(None));
        assert_eq!(world.accept(GUS, 1, "gus"), VOID);
        world.mail_link(ANN, GUS, 2);
        assert_eq!(world.accept(GUS, 2, "gus"), Ok(()));
    }
}

#[test]
fn ended_guest_gets_no_link() {
    let mut world = with_link();
    world.ok(ANN, SPONSOR, set_end(GUS, 0));
    for action in [create_link(GUS, 2), request_link(GUS)] {
        assert_eq!(world.refused(ANN, SPONSOR, action), Refusal::PersonInactive);
    }
    assert_eq!(world.accept(GUS, 1, "gus"), VOID);
}

#[test]
fn link_is_void_once_the_account_has_another_address_zone_or_way_to_sign_in() {
    let subject = AccountAction::LinkSubject { person: GUS, issuer: "https://id".into(), subject: "id-gus".into() };
    for (actor, rule, action) in [
        (OLGA, OPERATE, change(GUS, Attribute::Email, "other@acme.example")),
        (OLGA, OPERATE, change(GUS, Attribute::Zone, [])),
        (OLGA, OPERATE, subject),
        (GUS, OWN, token([5; 32], GUS, CredentialKind::Browser)),
    ] {
        let mut world = with_link();
        world.ok(actor, rule, action.clone());
        assert_eq!(world.accept(GUS, 1, "gus"), VOID, "{action:?}");
        world.refused(ANN, SPONSOR, create_link(GUS, 2));
    }
}

#[test]
fn user_cannot_forge_a_link() {
    let (mut world, mut forged) = (World::with_invited_guest(), invitation([1; 32], GUS, false));
    if let AccountAction::MakeCredential { attributes, .. } = &mut forged {
        attributes.set(Attribute::InvitedBy, ANN.as_bytes());
    }
    assert_eq!(world.refused(OLGA, OPERATE, forged), Refusal::InvalidContent);
}

#[test]
fn employee_accepts_only_an_e_mailed_link() {
    let mut world = with_invited_employee();
    assert_eq!(world.refused(OLGA, SPONSOR, create_link(EVE, 2)), Refusal::NotSponsor);
    world.ok(OLGA, OPERATE, change(EVE, Attribute::Zone, (Zone::Dmz as i64).to_be_bytes()));
    assert_eq!(world.accept(EVE, 1, "eve"), Ok(()));
}

// Promise two-person-rule.
#[test]
fn link_never_leads_to_an_operators_account() {
    let mut world = with_invited_employee();
    let number = request_approval(&mut world, ApprovalAction::SetOperator { person: EVE, operator: true });
    world.ok(BEN, OPERATE, AccountAction::Approve(number));
    assert_eq!(world.accept(EVE, 1, "eve"), VOID);
}

#[test]
fn employees_link_ends_with_the_inviters_role() {
    let mut world = World::with_sponsor();
    world.ok(BEN, OPERATE, invite(BEN, EVE, Attributes::default()));
    world.mail_link(BEN, EVE, 1);
    let number = request_approval(&mut world, ApprovalAction::SetOperator { person: BEN, operator: false });
    world.ok(CID, OPERATE, AccountAction::Approve(number));
    assert_eq!(world.accept(EVE, 1, "eve"), VOID);
}

// Promise two-person-rule: The inviter chose the address, and may have forwarded the invitation from it.
#[test]
fn inviter_needs_approval_to_reset_an_employees_password() {
    let mut world = with_invited_employee();
    assert_eq!(world.accept(EVE, 1, "eve"), Ok(()));
    world.now_us += (EMAIL_SETTLED_S + 1) * 1_000_000;
    let approval = request_approval(&mut world, ApprovalAction::ResetPassword(EVE));
    let mail = AccountAction::MailReset { approval, hash: [2; 32] };
    assert_eq!(world.refused(SYSTEM, CLUSTER, mail), Refusal::SecondPerson);
}

#[test]
fn guests_reset_replaces_only_the_password() {
    let mut world = World::with_guest();
    let (id, kind, attributes) = (totp_id(GUS), CredentialKind::Totp, Attributes::default());
    world.ok(GUS, OWN, AccountAction::MakeCredential { id, kind, person: GUS, attributes, data: "seed".into() });
    assert!(may_request_reset(&world.account(GUS), world.now_us));
    world.ok(SYSTEM, CLUSTER, request_link(GUS));
    assert_eq!(requested_link(&world.rows, GUS, world.now_us), Ok(Some(LinkPurpose::PasswordReset)));
    assert!(!may_request_reset(&world.account(GUS), world.now_us));
    assert_eq!(world.refused(SYSTEM, CLUSTER, request_link(GUS)), Refusal::MailedRecently);
    assert_eq!(world.refused(ANN, SPONSOR, create_link(GUS, 2)), Refusal::AlreadyAccepted, "it is only e-mailed");
    world.ok(SYSTEM, CLUSTER, create_link(GUS, 2));
    assert_eq!(password(&world, GUS).as_deref(), Some("hash 1"));

    assert_eq!([2, 2].map(|secret| world.accept(GUS, secret, "other")), [Ok(()), VOID]);
    assert_eq!(password(&world, GUS).as_deref(), Some("hash 2"));
    assert_eq!(world.account(GUS).attributes.text(Attribute::UserName), "gus");
    assert!(credential(&world.rows, id).unwrap().is_some(), "the second factor stays");
}

#[test]
fn reset_link_ends_after_a_day_or_with_a_new_address() {
    let mut world = World::with_guest();
    world.mail_link(SYSTEM, GUS, 2);
    world.now_us += RESET_LIFE_US;
    assert_eq!(world.accept(GUS, 2, ""), VOID);
    world.mail_link(SYSTEM, GUS, 3);
    world.ok(GUS, OWN, change(GUS, Attribute::Email, "thief@example.net"));
    assert_eq!(world.accept(GUS, 3, ""), VOID);
    world.now_us += LINK_MAIL_PAUSE_US;
    assert_eq!(world.refused(SYSTEM, CLUSTER, request_link(GUS)), Refusal::NotSponsor);
}

#[test]
fn guest_resets_their_password_after_the_sponsor_has_left() {
    let mut world = World::with_guest();
    world.ok(OLGA, OPERATE, change(ANN, Attribute::Inactive, [1]));
    world.mail_link(SYSTEM, GUS, 2);
    assert_eq!(world.accept(GUS, 2, ""), Ok(()));
}

#[test]
fn reset_needs_an_address_that_the_guest_has_confirmed() {
    for (user_name, expected) in [("gus", Err(Refusal::NotSponsor)), (ADDRESS, Ok(()))] {
        let mut world = with_link();
        assert_eq!(world.refused(SYSTEM, CLUSTER, request_link(GUS)), Refusal::NotSponsor, "it is still pending");
        assert_eq!(world.accept(GUS, 1, user_name), Ok(()));
        assert_eq!(may_request_reset(&world.account(GUS), world.now_us), expected.is_ok());
        assert_eq!(world.outcome(SYSTEM, CLUSTER, MetaAction::Account(request_link(GUS))), expected);
    }
}

#[test]
fn only_local_accounts_of_guests_reset_their_own_passwords() {
    for (issuer, zone, is_managed, expected) in [
        ("hansard", Zone::Outside, false, Ok(())),
        ("hansard", Zone::Inside, false, Err(Refusal::NotSponsor)),
        ("hansard", Zone::Outside, true, Err(Refusal::NotSponsor)),
        ("https://id", Zone::Outside, false, Err(Refusal::NotSponsor)),
    ] {
        let mut world = World::with_sponsor();
        let mut attributes = Attributes::default().with(Attribute::UserName, ADDRESS).with(Attribute::Email, ADDRESS);
        attributes.set_number(Attribute::Zone, Some(zone as i64));
        attributes.set_flag(Attribute::Managed, is_managed);
        let make = AccountAction::MakeAccount { person: GUS, issuer: issuer.into(), subject: "gus".into(), attributes };
        world.ok(SYSTEM, RuleId::DirectoryKeepsPeople, make);
        let outcome = world.outcome(SYSTEM, CLUSTER, MetaAction::Account(request_link(GUS)));
        assert_eq!(outcome, expected, "{issuer} {zone:?} {is_managed}");
    }
}

#[test]
fn operators_reset_link_sets_only_a_missing_user_name() {
    let mut world = World::with_sponsor();
    create_operators_link(&mut world, CID);
    assert_eq!(world.accept(CID, 9, "other"), Ok(()));
    assert_eq!(world.account(CID).attributes.text(Attribute::UserName), "cid@example.com");

    world.ok(OLGA, OPERATE, change(CID, Attribute::UserName, ""));
    create_operators_link(&mut world, CID);
    assert_eq!(world.accept(CID, 9, ""), Err(Refusal::InvalidContent));
    assert_eq!(world.accept(CID, 9, "olga"), Err(Refusal::NameTaken));
    assert_eq!(world.accept(CID, 9, "cid"), Ok(()));
    assert_eq!(person_by_user_name(&world.rows, "cid").unwrap().map(|found| found.person), Some(CID));
}

#[test]
fn refused_reset_sets_no_user_name() {
    let mut world = World::with_sponsor();
    world.ok(OLGA, OPERATE, change(CID, Attribute::UserName, ""));
    for secret in (100..=u8::MAX).take(MAX_CREDENTIALS) {
        world.repeat(1, CID, OWN, &MetaAction::Account(token([secret; 32], CID, CredentialKind::Token)));
    }
    create_operators_link(&mut world, CID);
    assert_eq!(world.accept(CID, 9, "cid"), Err(Refusal::TooManyCredentials));
    assert!(!world.has(CID, Attribute::UserName));
}

// Promise rolling-upgrades.
#[test]
fn invitations_match_the_golden_file() {
    let (mut world, mut lines) = (World::with_guest(), Vec::new());
    let (before, ends_us) = (rows_of(&world.rows), world.now_us + DAY_US);
    for (actor, action) in [
        (ANN, invite(ANN, GIL, guest(ANN, "Globex", ends_us))),
        (ANN, request_link(GIL)),
        (SYSTEM, create_link(GIL, 2)),
        (SYSTEM, request_link(GUS)),
        (ANN, set_end(GUS, ends_us)),
    ] {
        lines.push((action.kind().number().to_string(), action.content().to_vec()));
        world.ok(actor, SPONSOR, action);
    }
    let is_ours = |name: &str| ["Account", "Credential", "Keeping"].iter().any(|table| name.starts_with(table));
    lines.extend(rows_of(&world.rows).into_iter().filter(|row| is_ours(&row.0) && !before.contains(row)));
    lines.push(("header".to_owned(), world.last_entry().header.encode()));
    lines.extend(refusal_lines(|number| GUEST_REFUSALS.contains(&number)));
    golden("level5_invitations.hex", &lines);
}
