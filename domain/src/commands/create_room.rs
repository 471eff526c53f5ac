//! Creates a room. Its creator is the first owner, except in a DM or group DM, which has no owner.

use super::{Allowed, Done, Draft, add_entry, hide, join, list};
use crate::base::kind::Kind;
use crate::model::member::Member;
use crate::model::room::{Role, Room, RoomSettings, Visibility};
use crate::proposal::outcome::Outcome;
use crate::quota::{self, Quota};
use crate::stage::{MemberAt, RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::rows::Table;

/// Creates the room. `people` holds the creator and, for a DM, the peer. Opening an existing DM unhides it.
pub(super) fn apply(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    at: RoomAt,
    people: (MemberAt, Option<MemberAt>),
    visibility: Visibility,
) -> Result<Done, ReadFailed> {
    let has_ended = |member| stage.member(member).is_some_and(|member| !member.is_current());
    if stage.room(at).is_some() && [Some(people.0), people.1].into_iter().flatten().any(has_ended) {
        return Ok(reopen(stage, allowed, at, people));
    }
    if let Some(room) = stage.room(at) {
        let time_us = room.created_us;
        if stage.member(people.0).is_some_and(|member| member.hidden) {
            let (_, fingerprint) = hide::show(stage, allowed, at, people.0);
            return Ok(Done::New(Outcome::Committed { seq: 1, time_us, repeated: false }, fingerprint));
        }
        return Ok(Done::Already(Outcome::Committed { seq: 1, time_us, repeated: true }));
    }
    let actor = allowed.command.actor;
    let peer = people.1.map(MemberAt::person);
    // A new DM appears in the peer's room list, so it counts as an invitation.
    if peer.is_some()
        && let Err(refusal) = quota::count(stage, actor, Quota::Invitation, allowed.command.stamp_us)?
    {
        return Ok(Done::Refused(refusal));
    }
    let role = if peer.is_some() || visibility == Visibility::Group { Role::Member } else { Role::Owner };
    Ok(create(stage, allowed, at, people, visibility, Some(role)))
}

/// Adds a new room and its first entry. `people` become members with `role`, or not at all if it is `None`.
pub(super) fn create(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    at: RoomAt,
    people: (MemberAt, Option<MemberAt>),
    visibility: Visibility,
    role: Option<Role>,
) -> Done {
    let (actor, peer) = (allowed.command.actor, people.1.map(MemberAt::person));
    let created_us = stage.warm.head.next_time(allowed.command.stamp_us);
    stage.put_room(
        at,
        Room {
            visibility,
            open: true,
            closed: false,
            head: 0,
            created_us,
            members: role.map_or(0, |_| 1 + u64::from(peer.is_some())),
            owners: u64::from(role == Some(Role::Owner)),
            messages: 0,
            topic_seq: 1,
            settings: RoomSettings::default(),
            pair: peer.map(|peer| [actor.min(peer), actor.max(peer)]),
            origin: None,
        },
    );
    if let Some(role) = role {
        for member in [Some(people.0), people.1].into_iter().flatten() {
            stage.put_member(member, Member::new(role, 1, 1));
            list(stage, member, at, true);
        }
    }
    if visibility == Visibility::Public {
        stage.put(Table::PublicRoom, at.id().as_bytes(), Some(vec![1]));
    }
    let draft = Draft { person: peer, role, visibility: Some(visibility), ..Draft::default() };
    add_entry(stage, allowed, Kind::RoomCreated, at, draft)
}

/// Reopens a DM between two users whom the policy had separated.
fn reopen(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, people: (MemberAt, Option<MemberAt>)) -> Done {
    let draft = Draft { person: people.1.map(MemberAt::person), role: Some(Role::Member), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::Joined, at, draft);
    for member in [Some(people.0), people.1].into_iter().flatten() {
        if stage.member(member).is_some_and(|member| !member.is_current()) {
            stage.member_mut(member).hidden = false;
            join::admit(stage, allowed, at, member, Role::Member);
        }
    }
    done
}

#[cfg(test)]
mod tests {
    use crate::base::ids::{PersonId, RoomId};
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::Action;
    use crate::read::{RoomFilter, list_rooms, room_view};
    use crate::testkit::{ANN, BOB, CID, ROOM, World, named};

    fn direct(peer: PersonId) -> Action {
        Action::CreateRoom { room: ROOM, visibility: Visibility::Direct, peer: Some(peer) }
    }

    #[test]
    fn the_creator_owns_the_room() {
        let mut world = World::empty();
        let create = Action::CreateRoom { room: ROOM, visibility: Visibility::Private, peer: None };
        let content = Content { topic: Some("about".into()), ..named("ops") };
        assert_eq!(world.run(ANN, create, &content), Ok(1));
        let Ok(view) = room_view(&world.rows, ANN, ROOM);
        let view = view.expect("the creator sees it");
        assert_eq!(
            (view.name.as_str(), view.topic.as_str(), view.role, view.head),
            ("ops", "about", Some(Role::Owner), 1)
        );
        assert_eq!(world.run(BOB, create, &content), Err(Refusal::RoomExists));
    }

    #[test]
    fn only_public_rooms_are_listed_to_non_members() {
        for (visibility, seen) in [(Visibility::Public, 1), (Visibility::Private, 0)] {
            let world = World::with_room(visibility);
            let Ok(public) = list_rooms(&world.rows, BOB, RoomFilter::Public, None, 10);
            assert_eq!(public.items.len(), seen);
            let Ok(view) = room_view(&world.rows, BOB, ROOM);
            assert_eq!(view.is_ok(), seen == 1);
            let Ok(joined) = list_rooms(&world.rows, ANN, RoomFilter::Joined, None, 10);
            assert_eq!(joined.items.len(), 1);
            let Ok(rest) = list_rooms(&world.rows, ANN, RoomFilter::Joined, Some(ROOM), 10);
            assert_eq!(rest.items, []);
        }
    }

    #[test]
    fn dm_is_shared_by_its_two_users_and_hidden_from_others() {
        let mut world = World::empty();
        assert_eq!(world.act(ANN, direct(BOB)), Ok(1));
        assert_eq!(world.act(BOB, direct(ANN)), Ok(1));
        assert_eq!(world.act(CID, direct(ANN)), Err(Refusal::RoomExists));
        assert_eq!(world.seqs(BOB), [1]);
        assert_eq!(world.say(BOB, "hi"), Ok(2));
        assert_eq!(world.say(CID, "hi"), Err(Refusal::RoomUnknown));
        assert_eq!(world.page(CID, 0), Err(Refusal::RoomUnknown));
        let Ok(view) = room_view(&world.rows, ANN, ROOM);
        assert_eq!(view.expect("Ann is in the DM").peer, Some(BOB));
        for action in [
            Action::Leave { room: ROOM },
            Action::Invite { room: ROOM, person: CID, role: Role::Member },
            Action::Remove { room: ROOM, person: BOB },
            Action::SetRole { room: ROOM, person: BOB, role: Role::Owner },
            Action::SetTopic { room: ROOM },
        ] {
            assert_eq!(world.act(ANN, action), Err(Refusal::DirectRoom), "{action:?}");
        }
    }

    #[test]
    fn room_creation_with_invalid_peer_is_refused() {
        let mut world = World::empty();
        assert_eq!(world.act(ANN, direct(ANN)), Err(Refusal::InvalidAction));
        assert_eq!(world.act(ANN, direct(PersonId::SYSTEM)), Err(Refusal::InvalidAction));
        let room = RoomId::from_bytes([9; 16]);
        let public_with_peer = Action::CreateRoom { room, visibility: Visibility::Public, peer: Some(BOB) };
        assert_eq!(world.act(ANN, public_with_peer), Err(Refusal::InvalidAction));
    }
}
