//! Imported rooms and their members.

use super::{
    ARCHIVE, BEGIN, MESSAGE, OPERATOR, WRITTEN_US, added, claim, create, import, import_bare, import_command,
    imported_room, live, member,
};
use crate::read::members::{MemberCursor, all_memberships, changed_memberships};
use crate::read::{self, imported};
use crate::testkit::{ANN, BOB, CID, ROOM, World, command, named};
use crate::{Action, Command, Content, Kind, Outcome, PersonId, Refusal, Role, RuleId, Visibility};

const SEND: Action = Action::SendMessage { room: ROOM };

fn state(world: &World) -> crate::Room {
    read::room_state(&world.rows, ROOM).unwrap().unwrap()
}

// Promise members-only.
#[test]
fn members_see_everything_and_former_authors_and_the_operator_nothing() {
    let mut world = imported_room();
    assert_eq!(import_bare(&mut world, 1, CID, member(None)), Ok(Some(4)));
    assert_eq!(import(&mut world, 2, CID, MESSAGE, Content::text("old")), Ok(Some(5)));
    assert_eq!(world.seqs(BOB), [1, 2, 3, 4, 5]);
    assert_eq!([CID, OPERATOR].map(|person| world.page(person, 0).err()), [Some(Refusal::RoomUnknown); 2]);
    assert_eq!(read::room_view(&world.rows, CID, ROOM).unwrap(), Err(Refusal::RoomUnknown));
    assert_eq!(live(&mut world, CID, SEND, &Content::text("x")), Err(Refusal::RoomUnknown));
    assert_eq!((state(&world).members, state(&world).owners, state(&world).created_us), (2, 1, WRITTEN_US));
    let imported: Vec<bool> = (1..=5).map(|seq| world.entry(BOB, seq).is_imported()).collect();
    assert_eq!(imported, [true, false, true, true, true], "the start of the import was witnessed");
    assert!(read::room_view(&world.rows, BOB, ROOM).unwrap().unwrap().joined_by_import);
}

#[test]
fn invited_former_author_becomes_a_member_and_sees_no_earlier_entry() {
    let mut world = imported_room();
    assert_eq!(import(&mut world, 1, CID, MESSAGE, Content::text("old")), Ok(Some(4)));
    let invite = Action::Invite { room: ROOM, person: CID, role: Role::Member };
    assert_eq!(live(&mut world, ANN, invite, &Content::default()), Ok(5));
    assert_eq!(world.seqs(CID), [5]);
}

// Promise barriers-hold.
#[test]
fn author_of_an_item_counts_as_a_former_member() {
    let mut world = imported_room();
    let before = MemberCursor::at_head(&state(&world));
    import(&mut world, 1, CID, MESSAGE, Content::text("old")).unwrap();
    let changed = changed_memberships(&world.rows, ROOM, (before, MemberCursor::at_head(&state(&world))), 9).unwrap();
    assert_eq!(changed, Some(vec![(CID, false)]));
    assert_eq!(all_memberships(&world.rows, ROOM).unwrap(), [(ANN, true), (BOB, true), (CID, false)]);
    assert_eq!(imported::author_span(&world.rows, ROOM, CID).unwrap(), Some((4, 4)));
    assert_eq!(imported::next_room(&world.rows, CID, None).unwrap(), Some(ROOM));
    assert_eq!(imported::next_room(&world.rows, CID, Some(ROOM)).unwrap(), None);
    assert_eq!(imported::next_room(&world.rows, OPERATOR, None).unwrap(), None);
}

// Promise members-only.
#[test]
fn import_never_readmits_a_user_who_left_or_was_removed() {
    for (actor, action) in [(BOB, Action::Leave { room: ROOM }), (ANN, Action::Remove { room: ROOM, person: BOB })] {
        let mut world = imported_room();
        live(&mut world, actor, action, &Content::default()).unwrap();
        assert_eq!(import_bare(&mut world, 1, BOB, member(Some(Role::Owner))), Ok(None));
        assert_eq!(state(&world).members, 1);
    }
}

// Promise members-only.
#[test]
fn room_in_use_gets_history_but_no_members_and_is_not_archived() {
    let mut world = imported_room();
    live(&mut world, ANN, SEND, &Content::text("today")).unwrap();
    assert_eq!(import_bare(&mut world, 1, CID, member(Some(Role::Member))), Err(Refusal::RoomInUse));
    assert_eq!(import_bare(&mut world, 2, BOB, member(Some(Role::Member))), Ok(None));
    assert_eq!(import_bare(&mut world, 3, ANN, ARCHIVE), Err(Refusal::RoomInUse));
    assert_eq!(import(&mut world, 4, CID, MESSAGE, Content::text("old")), Ok(Some(5)));
}

#[test]
fn import_needs_its_own_room_and_its_imported_entry() {
    let mut world = World::with_room(Visibility::Public);
    let size = world.shard.record_size();
    assert_eq!(import(&mut world, 1, ANN, create(Visibility::Public, None), named("x")), Err(Refusal::RoomExists));
    assert_eq!(import_bare(&mut world, 2, OPERATOR, BEGIN), Err(Refusal::NotImported));
    assert_eq!(import(&mut world, 3, ANN, MESSAGE, Content::text("x")), Err(Refusal::NotImported));
    assert_eq!(world.shard.record_size(), size, "no refusal is recorded in the author's name");

    let mut world = imported_room();
    let second = |item, actor, action, base| import_command(item, actor, action, base, &claim(2, None));
    let (message, begin) =
        (second(1, ANN, MESSAGE, Content::text("x")), second(2, OPERATOR, BEGIN, Content::default()));
    let outcomes = world.apply(vec![message.clone(), begin.clone(), begin, message]);
    let outcomes: Vec<_> = outcomes.into_iter().map(added).collect();
    assert_eq!(outcomes, [Err(Refusal::NotImported), Ok(Some(4)), Ok(None), Ok(Some(5))]);
    assert_eq!((world.entry(ANN, 4).kind, world.entry(ANN, 4).actor), (Kind::Imported, OPERATOR));
    assert_eq!(import(&mut world, 3, ANN, MESSAGE, Content::text("y")), Ok(Some(6)), "the first import continues");
}

#[test]
fn apply_rechecks_the_rule_the_policy_version_and_closure() {
    let mut world = imported_room();
    let message = import_command(1, ANN, MESSAGE, Content::text("x"), &claim(1, None));
    let mut run = |command| added(world.apply(vec![command])[0]);
    assert_eq!(run(Command { rule: RuleId::MembersSpeak.number(), ..message.clone() }), Err(Refusal::NotOperator));
    assert_eq!(run(Command { mentioned: vec![BOB], ..message.clone() }), Err(Refusal::InvalidAction));
    let set_policy = command(90, PersonId::SYSTEM, Action::SetPolicy { version: 1 }, &Content::default());
    run(Command { level: 4, policy: 1, ..set_policy }).unwrap();
    assert_eq!(run(message.clone()), Err(Refusal::PolicyChanged));
    let close = command(91, OPERATOR, Action::Close { room: ROOM }, &Content::default());
    run(Command { level: 4, policy: 1, ..close }).unwrap();
    assert_eq!(run(Command { policy: 1, ..message }), Err(Refusal::ClosedForGood));
}

#[test]
fn room_without_an_owner_can_get_one() {
    let mut world = World::empty();
    import(&mut world, 1, OPERATOR, create(Visibility::Public, None), named("ops")).unwrap();
    assert!(all_memberships(&world.rows, ROOM).unwrap().is_empty());
    live(&mut world, BOB, Action::Join { room: ROOM }, &Content::default()).unwrap();
    assert_eq!((state(&world).members, state(&world).owners), (1, 1));

    let mut world = World::empty();
    import(&mut world, 1, BOB, create(Visibility::Private, Some(Role::Member)), named("ops")).unwrap();
    assert_eq!(state(&world).owners, 0, "an import promotes no member");
    live(&mut world, OPERATOR, Action::NameOwner { room: ROOM, person: BOB }, &Content::default()).unwrap();
    assert_eq!(state(&world).owners, 1);
}

#[test]
fn history_is_appended_to_an_existing_direct_message() {
    let mut world = World::empty();
    let open = Action::CreateRoom { room: ROOM, visibility: Visibility::Direct, peer: Some(ANN) };
    live(&mut world, BOB, open, &Content::default()).unwrap();
    let awaits_message = |world: &World| read::room_view(&world.rows, ANN, ROOM).unwrap().unwrap().awaits_message;
    assert_eq!(import_bare(&mut world, 1, ANN, create(Visibility::Direct, Some(Role::Member))), Ok(None));
    assert!(imported::room(&world.rows, ROOM).unwrap().is_some() && awaits_message(&world));
    assert_eq!(import_bare(&mut world, 2, OPERATOR, BEGIN), Ok(Some(2)));
    assert_eq!(import(&mut world, 3, BOB, MESSAGE, Content::text("old")), Ok(Some(3)));
    assert_eq!(import(&mut world, 4, CID, MESSAGE, Content::text("from an app")), Ok(Some(4)));
    assert_eq!(read::room_view(&world.rows, CID, ROOM).unwrap(), Err(Refusal::RoomUnknown));
    assert_eq!(import_bare(&mut world, 5, CID, member(Some(Role::Member))), Err(Refusal::DirectRoom));
    assert_eq!(import_bare(&mut world, 6, CID, create(Visibility::Direct, None)), Err(Refusal::RoomExists));
    assert!(!awaits_message(&world));
    assert!(!read::room_view(&world.rows, ANN, ROOM).unwrap().unwrap().joined_by_import);
}

// Promise barriers-hold.
#[test]
fn direct_message_of_separated_users_stays_unreadable_when_they_reopen_it() {
    let mut world = World::empty();
    assert_eq!(import_bare(&mut world, 1, ANN, create(Visibility::Direct, None)), Ok(Some(1)));
    import_bare(&mut world, 2, OPERATOR, BEGIN).unwrap();
    assert_eq!(import(&mut world, 3, BOB, MESSAGE, Content::text("old")), Ok(Some(3)));
    assert!(world.seqs(ANN).is_empty() && world.seqs(BOB).is_empty());
    let open = Action::CreateRoom { room: ROOM, visibility: Visibility::Direct, peer: Some(BOB) };
    assert_eq!(live(&mut world, ANN, open, &Content::default()), Ok(4));
    assert_eq!((world.seqs(ANN), world.seqs(BOB)), (vec![4], vec![4]));
}

#[test]
fn claims_of_imported_room_ids_count_against_no_quota() {
    let claim = |number| {
        let action = Action::Claim { method: Kind::RoomCreated.number() };
        Command { level: 4, ..command(number, PersonId::SYSTEM, action, &Content::default()) }
    };
    let outcomes = World::empty().apply((0..=crate::limits::MAX_ROOMS_A_DAY).map(claim).collect());
    assert!(outcomes.iter().all(|outcome| matches!(outcome, Outcome::Committed { .. })));
}
