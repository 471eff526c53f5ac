//! Tests of invited accounts, and of what a sponsor may do with their guests.

use super::{AccountAction, Attribute, Attributes, invited_by, overdue_accounts, sponsored_guests};
use crate::base::ids::{GroupId, PersonId};
use crate::base::refusal::Refusal;
use crate::level::GUESTS;
use crate::limits::MAX_SPONSORED_GUESTS;
use crate::meta::compliance::approvals::ApprovalAction;
use crate::meta::compliance::policy::{Segments, Zone};
use crate::meta::compliance::profile_erasure::ProfileEntry;
use crate::meta::rows::approvals::open_approval_requests;
use crate::meta::testkit::guests::{
    ADDRESS, DAY_US, EVE, GIL, GUS, MAX_DAYS, SPONSOR, SYSTEM, change, create_link, guest, invite, request_link,
    set_end, sponsored_by,
};
use crate::meta::testkit::{ANN, BEN, CID, OLGA, OPERATE, World, two_operators};
use crate::meta::{MetaAction, MetaOutcome, person};
use crate::rules::rule_id::RuleId;

/// Returns the action by which `sponsor` invites Gil for a day.
fn invite_gil(world: &World, sponsor: PersonId) -> AccountAction {
    invite(sponsor, GIL, guest(sponsor, "Acme", world.now_us + DAY_US))
}

/// Deactivates the expired accounts, as the leader does.
fn expire(world: &mut World) {
    for (person, revision) in overdue_accounts(&world.rows, 9, world.now_us).unwrap() {
        let changes = Attributes::default().with(Attribute::Inactive, [1]);
        world.ok(SYSTEM, RuleId::ClusterKeepsItself, AccountAction::ChangeAccount { person, revision, changes });
    }
}

#[test]
fn only_users_whom_the_policy_names_sponsor_guests() {
    let mut world = World::with_invited_guest();
    let created = world.account(GUS).attributes;
    assert_eq!(created.number(Attribute::Zone), Some(Zone::Outside as i64));
    assert_eq!((created.id(Attribute::Sponsor), created.id(Attribute::InvitedBy)), (Some(ANN), Some(ANN)));
    assert_eq!((created.text(Attribute::Organisation), created.text(Attribute::UserName)), ("Acme", ""));
    for other in [CID, OLGA] {
        assert_eq!(world.refused(other, SPONSOR, invite_gil(&world, other)), Refusal::NotSponsor);
    }
    assert_eq!([ANN, CID].map(|user| sponsored_guests(&world.rows, user).unwrap()), [vec![GUS], vec![]]);

    let (group, attributes) = (GroupId::from_bytes([5; 16]), Attributes::default().with(Attribute::Name, "Sales"));
    world.ok(OLGA, OPERATE, AccountAction::MakeGroup { group, attributes });
    world.ok(OLGA, OPERATE, AccountAction::ChangeMembers { group, add: vec![CID], remove: vec![] });
    let mut by_group = sponsored_by(&[]);
    by_group.segments[0].groups.push(group);
    world.activate(by_group);
    assert_eq!(world.refused(ANN, SPONSOR, invite_gil(&world, ANN)), Refusal::NotSponsor);
    world.ok(CID, SPONSOR, invite_gil(&world, CID));
}

#[test]
fn guests_and_bots_never_sponsor() {
    let (mut world, mut by_everybody) = (World::with_guest(), sponsored_by(&[]));
    by_everybody.guests.invited_by = Segments::EVERYBODY;
    world.activate(by_everybody);
    let bot = PersonId::from_bytes([0xbb; 16]);
    let attributes = Attributes::default().with(Attribute::Bot, [1]).with(Attribute::Owner, ANN.as_bytes());
    let make = AccountAction::MakeAccount { person: bot, issuer: "hansard".into(), subject: "bot".into(), attributes };
    world.ok(ANN, RuleId::PeopleKeepAccounts, make);
    for user in [GUS, bot] {
        assert_eq!(world.refused(user, SPONSOR, invite_gil(&world, user)), Refusal::NotSponsor);
    }
    world.ok(CID, SPONSOR, invite_gil(&world, CID));
}

#[test]
fn sponsor_creates_nothing_but_a_guest_of_their_own() {
    let mut world = World::with_invited_guest();
    let valid = guest(ANN, "Acme", world.now_us + DAY_US);
    let inside = (Zone::Inside as i64).to_be_bytes();
    for (attribute, value, expected) in [
        (Attribute::Zone, &inside[..], Refusal::InvalidContent),
        (Attribute::Zone, &[], Refusal::InvalidContent),
        (Attribute::Ends, &[], Refusal::InvalidContent),
        (Attribute::Organisation, b" ", Refusal::InvalidContent),
        (Attribute::Operator, &[1], Refusal::InvalidContent),
        (Attribute::UserName, b"ceo", Refusal::InvalidContent),
        (Attribute::InvitedBy, OLGA.as_bytes(), Refusal::InvalidContent),
        (Attribute::Sponsor, CID.as_bytes(), Refusal::NotSponsor),
    ] {
        let create = invite(ANN, GIL, valid.clone().with(attribute, value));
        assert_eq!(world.refused(ANN, SPONSOR, create), expected, "{attribute:?}");
    }
    let taken = GUS.to_string();
    for (person, issuer, subject, expected) in [
        (CID, "hansard", "new", Refusal::AccountExists),
        (GIL, "hansard", &taken[..], Refusal::AccountExists),
        (GIL, "https://id", "id-ceo", Refusal::InvalidContent),
        (GIL, "hansard", "", Refusal::InvalidContent),
    ] {
        let AccountAction::MakeAccount { attributes, .. } = invite_gil(&world, ANN) else { unreachable!("an account") };
        let create = AccountAction::MakeAccount { person, issuer: issuer.into(), subject: subject.into(), attributes };
        assert_eq!(world.refused(ANN, SPONSOR, create), expected, "{issuer} {subject}");
    }
}

#[test]
fn no_other_command_sets_a_sponsor_or_an_inviter() {
    let mut world = World::with_sponsor();
    for attribute in [Attribute::Sponsor, Attribute::InvitedBy, Attribute::Organisation] {
        for rule in [OPERATE, RuleId::DirectoryKeepsPeople, RuleId::PeopleKeepAccounts] {
            let adopt = change(CID, attribute, b"sixteen bytes...");
            assert_eq!(world.refused(OLGA, rule, adopt), Refusal::InvalidContent, "{attribute:?}");
        }
    }
}

#[test]
fn only_operators_invite_employees() {
    let mut world = World::with_sponsor();
    let employee = |inviter| invite(inviter, EVE, Attributes::default());
    assert_eq!(world.refused(ANN, SPONSOR, employee(ANN)), Refusal::InvalidContent);
    assert_eq!(world.refused(ANN, OPERATE, employee(ANN)), Refusal::NotOperator);
    assert_eq!(world.refused(OLGA, RuleId::DirectoryKeepsPeople, employee(OLGA)), Refusal::NotOperator);
    world.ok(OLGA, OPERATE, employee(OLGA));
    assert_eq!((invited_by(&world.rows, OLGA), sponsored_guests(&world.rows, OLGA)), (Ok(vec![EVE]), Ok(vec![])));
}

// Promise rolling-upgrades.
#[test]
fn invitations_need_feature_level_5() {
    let mut world = two_operators();
    world.level = GUESTS - 1;
    for action in [invite(OLGA, EVE, Attributes::default()), request_link(CID), create_link(CID, 1), set_end(CID, 0)] {
        assert_eq!(action.min_level(), GUESTS);
        assert_eq!(world.refused(OLGA, OPERATE, action), Refusal::LevelTooLow);
    }
}

#[test]
fn expiry_lies_within_the_days_that_the_policy_allows() {
    let mut world = World::with_invited_guest();
    let last_day_us = i64::from(MAX_DAYS + 1) * DAY_US;
    for ends_us in [i64::MIN, world.now_us, world.now_us + last_day_us + 1_000_000, i64::MAX] {
        assert_eq!(
            world.refused(ANN, SPONSOR, invite(ANN, GIL, guest(ANN, "Acme", ends_us))),
            Refusal::GuestEndInvalid
        );
        assert_eq!(world.refused(ANN, SPONSOR, set_end(GUS, ends_us)), Refusal::GuestEndInvalid);
    }
    let ends_us = world.now_us + last_day_us;
    world.ok(ANN, SPONSOR, invite(ANN, GIL, guest(ANN, "Acme", ends_us)));
    world.ok(ANN, SPONSOR, set_end(GUS, ends_us));
    assert_eq!(world.account(GUS).attributes.number(Attribute::Ends), Some(ends_us));
}

#[test]
fn number_of_guests_is_limited_for_each_sponsor() {
    let mut world = World::with_sponsor();
    world.activate(sponsored_by(&[ANN, OLGA]));
    world.ok(OLGA, OPERATE, invite(OLGA, EVE, Attributes::default()));
    for number in 1..=MAX_SPONSORED_GUESTS as u128 {
        let create =
            invite(OLGA, PersonId::from_bytes(number.to_be_bytes()), guest(OLGA, "Acme", world.now_us + DAY_US));
        world.repeat(1, OLGA, SPONSOR, &MetaAction::Account(create));
    }
    assert_eq!(world.refused(OLGA, SPONSOR, invite_gil(&world, OLGA)), Refusal::TooMany);
    world.ok(ANN, SPONSOR, invite_gil(&world, ANN));
}

#[test]
fn only_the_sponsor_acts_on_a_guest() {
    let mut world = World::with_invited_guest();
    world.activate(sponsored_by(&[ANN, CID]));
    let ends_us = world.now_us + DAY_US;
    // The refusal does not reveal whether the user exists.
    for (actor, person) in [(CID, GUS), (OLGA, GUS), (GUS, GUS), (ANN, CID), (ANN, GIL)] {
        for action in [request_link(person), create_link(person, 1), set_end(person, 0), set_end(person, ends_us)] {
            assert_eq!(world.refused(actor, SPONSOR, action), Refusal::NotSponsor);
        }
    }
}

// Promise revoked-within-a-second.
#[test]
fn sponsor_ends_and_reactivates_a_guest() {
    let mut world = World::with_guest();
    world.ok(ANN, SPONSOR, set_end(GUS, 0));
    assert!(world.has(GUS, Attribute::Inactive));
    assert!(world.meta.view().epoch_of(GUS).not_before_s > world.now_us / 1_000_000, "the tokens are revoked");
    world.ok(ANN, SPONSOR, set_end(GUS, world.now_us + DAY_US));
    assert!(!world.has(GUS, Attribute::Inactive));

    world.now_us += DAY_US;
    expire(&mut world);
    assert!(world.has(GUS, Attribute::Inactive));
    world.ok(ANN, SPONSOR, set_end(GUS, world.now_us + DAY_US));
    expire(&mut world);
    assert!(!world.has(GUS, Attribute::Inactive));
}

#[test]
fn sponsor_who_has_lost_the_right_can_only_end_a_guest() {
    let mut world = World::with_invited_guest();
    world.activate(sponsored_by(&[CID]));
    for action in [request_link(GUS), create_link(GUS, 1), set_end(GUS, world.now_us + DAY_US)] {
        assert_eq!(world.refused(ANN, SPONSOR, action), Refusal::NotSponsor);
    }
    world.ok(ANN, SPONSOR, set_end(GUS, 0));
    assert!(world.has(GUS, Attribute::Inactive));
}

#[test]
fn sponsor_cannot_undo_a_decision_of_an_operator_or_a_directory() {
    let ends_us = World::with_guest().now_us + DAY_US;
    for (actor, rule, decision) in [
        (OLGA, OPERATE, change(GUS, Attribute::Inactive, [1])),
        (OLGA, OPERATE, change(GUS, Attribute::Cut, "phishing")),
        (OLGA, OPERATE, change(GUS, Attribute::Ends, ends_us.to_be_bytes())),
        (OLGA, OPERATE, change(GUS, Attribute::Zone, [])),
        (SYSTEM, RuleId::DirectoryKeepsPeople, change(GUS, Attribute::Inactive, [1])),
    ] {
        let mut world = World::with_guest();
        world.ok(OLGA, OPERATE, change(GUS, Attribute::Title, "Buyer"));
        assert_eq!(sponsored_guests(&world.rows, ANN), Ok(vec![GUS]));
        world.ok(actor, rule, decision.clone());
        assert_eq!(world.refused(ANN, SPONSOR, set_end(GUS, ends_us + 1)), Refusal::NotSponsor, "{decision:?}");
        assert_eq!(sponsored_guests(&world.rows, ANN), Ok(vec![]));
    }
}

#[test]
fn sponsor_cannot_lock_out_an_operator() {
    let mut world = World::with_guest();
    let promote = ApprovalAction::SetOperator { person: GUS, operator: true };
    world.ok(OLGA, OPERATE, AccountAction::RequestApproval(promote));
    world.ok(BEN, OPERATE, AccountAction::Approve(open_approval_requests(&world.rows).unwrap()[0].0));
    assert_eq!(world.refused(ANN, SPONSOR, set_end(GUS, 0)), Refusal::IsOperator);
}

#[test]
fn merged_account_has_no_sponsor() {
    let mut world = World::with_invited_guest();
    let merge = AccountAction::LinkSubject { person: CID, issuer: "hansard".into(), subject: GUS.to_string() };
    world.ok(SYSTEM, RuleId::ClusterKeepsItself, merge);
    for action in [create_link(CID, 1), request_link(CID), set_end(CID, 0)] {
        assert_eq!(world.refused(ANN, SPONSOR, action), Refusal::NotSponsor);
    }
}

// Promise retries-are-safe.
#[test]
fn retried_commands_take_effect_once() {
    let mut world = World::with_sponsor();
    let steps = [invite_gil(&world, ANN), request_link(GIL), create_link(GIL, 1), set_end(GIL, 0)];
    for is_retry in [false, true] {
        for (request, action) in (9_000..).zip(steps.clone()) {
            let size = world.meta.record_size();
            let outcome = world.run_as(request, ANN, SPONSOR.number(), MetaAction::Account(action));
            assert!(matches!(outcome, MetaOutcome::Committed { repeated, .. } if repeated == is_retry), "{outcome:?}");
            assert_eq!(world.meta.record_size(), size + u64::from(!is_retry));
        }
    }
}

// Promise erased-is-gone.
#[test]
fn erasure_of_a_sponsor_covers_only_their_refused_invitations() {
    let mut world = World::with_sponsor();
    assert_eq!(world.refused(CID, SPONSOR, invite_gil(&world, CID)), Refusal::NotSponsor);
    let refused = world.last_entry();
    let erasure = ProfileEntry::of(&refused.header, &refused.body).expect("it is erasable").erasure(0, "GDPR 17");
    let has_address =
        |world: &World| world.rows.iter().any(|(_, _, row)| String::from_utf8_lossy(row).contains(ADDRESS));
    assert!(has_address(&world));
    assert_eq!(world.outcome(SYSTEM, RuleId::ClusterKeepsItself, erasure), Ok(()));
    assert!(!has_address(&world));

    world.sponsor(GUS, "Acme");
    let created = world.last_entry();
    assert!(ProfileEntry::of(&created.header, &created.body).is_none(), "the names are the guest's");
}

#[test]
fn replay_of_the_audit_log_rebuilds_invited_accounts() {
    let mut world = World::with_guest();
    world.mail_link(SYSTEM, GUS, 2);
    assert_eq!(world.accept(GUS, 2, ""), Ok(()));
    world.ok(ANN, SPONSOR, set_end(GUS, 0));
    world.sponsor(GIL, "Globex");
    world.ok(ANN, SPONSOR, create_link(GIL, 3));
    world.ok(OLGA, OPERATE, invite(OLGA, EVE, Attributes::default()));
    world.mail_link(OLGA, EVE, 4);
    assert_eq!(world.accept(EVE, 4, "eve"), Ok(()));
    let replayed = world.replayed();
    for user in [GUS, GIL, EVE] {
        assert_eq!(person(&replayed, user).unwrap().map(|found| found.account), Some(world.account(user)));
    }
}

#[test]
fn invitation_actions_name_their_user_in_the_audit_log() {
    let mut world = World::with_invited_guest();
    for action in [request_link(GUS), create_link(GUS, 1), set_end(GUS, 0)] {
        world.ok(ANN, SPONSOR, action.clone());
        let header = world.last_entry().header;
        assert_eq!((header.kind, header.actor, header.person), (action.kind(), ANN, Some(GUS)));
    }
}
