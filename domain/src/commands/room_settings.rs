//! Renames and archives a room, makes it private, shares its history, and restricts who posts.

use super::{Allowed, Done, Draft, add_entry};
use crate::base::kind::Kind;
use crate::level::GOVERNED_CONTENT;
use crate::limits::MAX_PAGE;
use crate::model::room::{Role, Visibility};
use crate::stage::{MemberAt, RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

pub(super) fn rename(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, actor: MemberAt) -> Done {
    let mut draft = allowed.replacing(stage.room_mut(at).settings.name_seq.unwrap_or(1));
    if stage.room_mut(at).visibility == Visibility::Group {
        let before = std::mem::replace(&mut stage.member_mut(actor).role, Role::Owner);
        let room = stage.room_mut(at);
        room.owners += u64::from(before != Role::Owner);
        room.visibility = Visibility::Private;
        (draft.role, draft.visibility) = (Some(Role::Owner), Some(Visibility::Private));
    }
    let done = add_entry(stage, allowed, Kind::Renamed, at, draft);
    let room = stage.room_mut(at);
    room.settings.name_seq = Some(room.head);
    done
}

pub(super) fn archive(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, archived: bool) -> Done {
    stage.room_mut(at).settings.archived = archived;
    add_entry(stage, allowed, if archived { Kind::Archived } else { Kind::Unarchived }, at, Draft::default())
}

pub(super) fn restrict_posting(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, restricted: bool) -> Done {
    stage.room_mut(at).settings.posting_restricted = restricted;
    let kind = if restricted { Kind::PostingRestricted } else { Kind::PostingOpened };
    add_entry(stage, allowed, kind, at, Draft::default())
}

pub(super) fn make_private(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt) -> Done {
    stage.room_mut(at).visibility = Visibility::Private;
    stage.put(Table::PublicRoom, at.id().as_bytes(), None);
    let draft = Draft { visibility: Some(Visibility::Private), ..Draft::default() };
    add_entry(stage, allowed, Kind::MadePrivate, at, draft)
}

/// Shares the room's history with new members, but only as far back as the owner can see it. Otherwise an owner who
/// joined late could read the past through an invitee. Messages of a former group DM are never shared, because their
/// authors knew that new members could not read them.
pub(super) fn share_history(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    at: RoomAt,
    actor: MemberAt,
) -> Result<Done, ReadFailed> {
    let earliest = if allowed.command.level >= GOVERNED_CONTENT { room_since(stage, at)? } else { 0 };
    let from = stage.member(actor).and_then(|member| member.intervals.last()).map(|seen| seen.from.max(earliest));
    stage.room_mut(at).settings.shared_from = from;
    Ok(add_entry(stage, allowed, Kind::HistoryShared, at, Draft { target: from, ..Draft::default() }))
}

/// Returns the seq from which a conversation is known not to be a group DM, by following the renames back to the first
/// one. If that chain is too long, or includes a rename from feature level 3, the result is a later seq, so less is
/// shared.
fn room_since(stage: &Stage<'_>, at: RoomAt) -> Result<u64, ReadFailed> {
    if stage.event(at, 1)?.is_none_or(|first| first.visibility != Some(Visibility::Group)) {
        return Ok(1);
    }
    let mut seq = stage.room(at).map_or(1, |room| room.settings.name_seq.unwrap_or(room.head + 1));
    for _ in 0..MAX_PAGE {
        let Some(replaced @ 2..) = stage.event(at, seq)?.and_then(|row| row.target) else { break };
        seq = replaced;
    }
    Ok(seq)
}

pub(super) fn unshare_history(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt) -> Done {
    stage.room_mut(at).settings.shared_from = None;
    add_entry(stage, allowed, Kind::HistoryUnshared, at, Draft::default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::read::audit::any_direct;
    use crate::read::{RoomFilter, list_rooms, room_view};
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command, named};
    use crate::{Action, Command, Content, PersonId, Refusal, RuleId};

    fn invite(person: PersonId) -> Action {
        Action::Invite { room: ROOM, person, role: Role::Member }
    }

    #[test]
    fn group_dm_is_limited_to_seven_users_until_named() {
        let mut world = World::empty();
        let create = Action::CreateRoom { room: ROOM, visibility: Visibility::Group, peer: None };
        assert_eq!(world.run_at(2, ANN, create, &Content::default()), Err(Refusal::LevelTooLow));
        world.act_at_level_3(ANN, create).unwrap();
        world.act_at_level_3(ANN, invite(BOB)).unwrap();
        for number in 1..=5 {
            world.act_at_level_3(BOB, invite(PersonId::from_bytes([number; 16]))).unwrap();
        }
        assert_eq!(world.act_at_level_3(ANN, invite(CID)), Err(Refusal::GroupTalkFull));
        assert_eq!(world.act_at_level_3(ANN, Action::Remove { room: ROOM, person: BOB }), Err(Refusal::NotAllowed));
        let group_dm = room_view(&world.rows, BOB, ROOM).unwrap().unwrap();
        assert_eq!((group_dm.visibility, group_dm.group.map(|others| others.len())), (Visibility::Private, Some(6)));
        world.run_at(3, BOB, Action::Rename { room: ROOM }, &named("launch")).unwrap();
        world.reload();
        let room = room_view(&world.rows, BOB, ROOM).unwrap().unwrap();
        assert_eq!((room.name.as_str(), room.role, room.group), ("launch", Some(Role::Owner), None));
        assert!(world.act_at_level_3(ANN, invite(CID)).is_ok());
    }

    #[test]
    fn messages_of_a_group_dm_stay_direct_and_unshared_after_it_is_named() {
        for (level, first_shared) in [(3, 1), (4, 3)] {
            let mut world = World::empty();
            let is_direct = |world: &World, seqs: &[u64]| any_direct(&world.rows, ROOM, seqs).unwrap();
            world
                .act_at_level_3(ANN, Action::CreateRoom { room: ROOM, visibility: Visibility::Group, peer: None })
                .unwrap();
            assert_eq!(world.say(ANN, "in the group DM"), Ok(2));
            assert!(is_direct(&world, &[2]));
            for name in ["first", "second"] {
                world.run_at(level, ANN, Action::Rename { room: ROOM }, &named(name)).unwrap();
                world.say(ANN, "in the room").unwrap();
            }
            assert_eq!(world.run(ANN, Action::EditMessage { room: ROOM, target: 2 }, &Content::text("edited")), Ok(7));
            assert_eq!([[4, 2], [4, 6], [4, 7]].map(|seqs| is_direct(&world, &seqs)), [true, false, true]);
            world.run_at(level, ANN, Action::ShareHistory { room: ROOM }, &Content::default()).unwrap();
            world.act_at_level_3(ANN, invite(BOB)).unwrap();
            assert_eq!(world.seqs(BOB)[0], first_shared);
        }
    }

    #[test]
    fn rename_is_hidden_from_removed_member_and_private_room_is_unlisted() {
        let mut world = World::with_room(Visibility::Public);
        world.act_at_level_3(ANN, invite(BOB)).unwrap();
        world.act_at_level_3(ANN, Action::Remove { room: ROOM, person: BOB }).unwrap();
        world.run_at(3, ANN, Action::Rename { room: ROOM }, &named("merger")).unwrap();
        assert_eq!(room_view(&world.rows, BOB, ROOM).unwrap().unwrap().name, "room");
        world.act_at_level_3(ANN, Action::MakePrivate { room: ROOM }).unwrap();
        assert_eq!(list_rooms(&world.rows, CID, RoomFilter::Public, None, 9).unwrap().items, []);
        assert_eq!(world.act_at_level_3(CID, Action::Join { room: ROOM }), Err(Refusal::RoomUnknown));
    }

    #[test]
    fn history_is_shared_as_far_back_as_the_owner_sees() {
        let mut world = World::with_room(Visibility::Private);
        world.say(ANN, "before Bob").unwrap();
        assert_eq!(world.act_at_level_3(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Owner }), Ok(3));
        world.act_at_level_3(BOB, Action::ShareHistory { room: ROOM }).unwrap();
        world.act_at_level_3(BOB, invite(CID)).unwrap();
        assert_eq!(world.seqs(CID), [3, 4, 5]);
        world.act_at_level_3(BOB, Action::Remove { room: ROOM, person: ANN }).unwrap();
        world.say(BOB, "meanwhile").unwrap();
        world.act_at_level_3(BOB, invite(ANN)).unwrap();
        assert_eq!(world.page(ANN, 0).unwrap().sight, crate::VisibleRanges::all());
    }

    #[test]
    fn shared_history_requires_the_policy_to_allow_it() {
        for (rule, seen) in [(RuleId::OwnersInvite, vec![3]), (RuleId::ReadsSharedHistory, vec![1, 2, 3])] {
            let mut world = World::with_room(Visibility::Private);
            world.act_at_level_3(ANN, Action::ShareHistory { room: ROOM }).unwrap();
            let invitation = command(90, ANN, invite(BOB), &Content::default());
            world.apply(vec![Command { level: 3, policy: 1, rule: rule.number(), ..invitation }]);
            assert_eq!(world.seqs(BOB), seen);
        }
    }
}
