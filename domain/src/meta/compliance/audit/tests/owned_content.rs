//! Tests that holds and scopes cover a user's bots, and that `meta` records when each custom emoji was available.

use super::*;
use crate::level::{GOVERNED_CONTENT, SOCIAL};
use crate::meta::command::MetaAction;
use crate::meta::command::social::SocialAction;
use crate::meta::compliance::audit::read::resolve_scope;
use crate::meta::identity::read::owned_bots;
use crate::meta::model::social::Picture;
use crate::meta::outcome::MetaOutcome;
use crate::meta::rows::audit::scope;
use crate::meta::rows::bots::{transferred_bots, with_owners};
use crate::meta::rows::emoji_periods::emoji_period;
use crate::store::rows::{Change, Key, Table};

const OWN: RuleId = RuleId::PeopleKeepAccounts;

fn upgrade(world: &mut World) {
    let outcome = world.run(PersonId::SYSTEM, 0, MetaAction::RaiseLevel(GOVERNED_CONTENT));
    assert!(matches!(outcome, MetaOutcome::Committed { .. }));
}

// Promise holds-preserve.
#[test]
fn holds_and_scopes_cover_old_new_and_transferred_bots() {
    for is_old in [true, false] {
        let (mut world, (bot, create)) = (world_with_case(), bot_of(CID));
        let extent = Extent { people: vec![CID], ..Extent::default() };
        let request = request_scope(&world, BEN, extent.clone());
        world.ok(ANN, OFFICER, request);
        let (case, reason) = ("2026-17".into(), "court order".into());
        world.ok(ANN, OFFICER, audit(AuditAction::PlaceHold { hold: HOLD, case, reason, extent }));
        if !is_old {
            upgrade(&mut world);
        }
        let Ok((before, _)) = holds(&world.rows);
        world.ok(CID, OWN, create);
        assert_eq!(owned_bots(&world.rows, CID), Ok(vec![bot]));
        if is_old {
            upgrade(&mut world);
        }
        world.level = GOVERNED_CONTENT;
        let change = |person, changes| AccountAction::ChangeAccount { person, revision: 0, changes };
        world.ok(OLGA, OPERATOR, change(CID, Attributes::default().with(Attribute::Inactive, [1])));
        world.ok(OLGA, OPERATOR, change(bot, Attributes::default().with(Attribute::Owner, ANN.as_bytes())));

        let Ok((revision, held)) = holds(&world.rows);
        assert_eq!((revision, &held[0].people), (before + 1, &Some(vec![CID, bot])));
        let pending = scope(&world.rows, SCOPE).unwrap().unwrap();
        assert_eq!(resolve_scope(&world.rows, &pending).unwrap().unwrap().people, Some(vec![CID, bot]));
        assert_eq!(with_owners(&world.rows, bot), Ok(vec![bot, ANN, CID]));
        assert_eq!([CID, ANN].map(|owner| transferred_bots(&world.rows, owner)), [Ok(vec![bot]), Ok(vec![])]);

        // Corrupt an unrelated account, so that a lookup panics if it scans all accounts instead of using the index.
        let corrupt = Change { table: Table::Account, key: Key::new(BEN.as_bytes()), value: Some(vec![0xff].into()) };
        world.rows.commit(&[corrupt]);
        assert_eq!(owned_bots(&world.rows, ANN), Ok(vec![bot]));
        assert_eq!(owned_bots(&world.rows, CID), Ok(vec![]));
    }
}

#[test]
fn emoji_availability_period_ends_on_removal() {
    for level in [SOCIAL, GOVERNED_CONTENT] {
        let (mut world, picture) = (World::with_operator(), Picture::new(vec![1]));
        let digest = picture.digest.to_string();
        let period = |world: &World| emoji_period(&world.rows, (ANN, "deal", digest.as_str())).unwrap();
        world.level = level;
        world.ok(ANN, OWN, AccountAction::Social(SocialAction::AddEmoji { name: "deal".into(), picture }));
        let added_us = (level == GOVERNED_CONTENT).then_some(world.now_us);
        assert_eq!(period(&world), added_us.map(|added_us| added_us..=i64::MAX));
        world.level = GOVERNED_CONTENT;
        world.ok(OLGA, OPERATOR, AccountAction::Social(SocialAction::RemoveEmoji { name: "deal".into() }));
        assert_eq!(period(&world), Some(added_us.unwrap_or(0)..=world.now_us));
    }
}

// Promise holds-preserve.
#[test]
fn hold_on_a_group_covers_members_who_join_or_leave() {
    let (mut world, group) = (world_with_case(), crate::base::ids::GroupId::from_bytes([7; 16]));
    world.level = crate::level::GROUP_HOLDS;
    let extent = Extent { groups: vec![group], ..Extent::default() };
    let place = audit(AuditAction::PlaceHold { hold: HOLD, case: "2026-17".into(), reason: "court".into(), extent });
    assert_eq!(world.refused(ANN, OFFICER, place.clone()), Refusal::GroupUnknown);
    let attributes = Attributes::default().with(Attribute::Name, "Sales");
    world.ok(OLGA, OPERATOR, AccountAction::MakeGroup { group, attributes });
    let change = |add, remove| AccountAction::ChangeMembers { group, add, remove };
    world.ok(OLGA, OPERATOR, change(vec![CID], vec![]));
    world.ok(ANN, OFFICER, place);
    let held = |world: &World| holds(&world.rows).map(|(revision, held)| (revision, held[0].people.clone()));
    assert_eq!(held(&world), Ok((1, Some(vec![CID]))));
    world.ok(OLGA, OPERATOR, change(vec![ANN], vec![CID]));
    world.ok(OLGA, OPERATOR, change(vec![], vec![ANN]));
    assert_eq!(held(&world), Ok((2, Some(vec![ANN, CID]))));
    let lift = AccountAction::RequestApproval(ApprovalAction::LiftHold(HOLD));
    assert_eq!(world.refused(ANN, OFFICER, lift), Refusal::AboutYou);
}
