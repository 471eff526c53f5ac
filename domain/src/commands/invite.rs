//! Adds a user to a room immediately. A user who left voluntarily only gets an invitation, and returns by joining.

use super::{Allowed, Done, Draft, add_entry, join};
use crate::base::kind::Kind;
use crate::level::REJOIN_CONSENT;
use crate::model::member::Member;
use crate::model::room::Role;
use crate::proposal::command::Command;
use crate::quota::{self, Quota};
use crate::stage::{MemberAt, RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

pub(super) fn apply(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    subject: MemberAt,
    role: Role,
) -> Result<Done, ReadFailed> {
    let Command { actor, stamp_us, .. } = *allowed.command;
    if let Err(refusal) = quota::count(stage, actor, Quota::Invitation, stamp_us)? {
        return Ok(Done::Refused(refusal));
    }
    let draft = Draft { person: Some(subject.person()), role: Some(role), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::Invited, room, draft);
    let needs_consent = stage.warm.head.level >= REJOIN_CONSENT && stage.member(subject).is_some_and(Member::has_left);
    match needs_consent {
        true => offer(stage, room, subject, Some(role)),
        false => join::admit(stage, allowed, room, subject, role),
    }
    Ok(done)
}

/// Invites a former member with `role`, or withdraws the invitation if `role` is `None`.
pub(super) fn offer(stage: &mut Stage<'_>, room: RoomAt, subject: MemberAt, role: Option<Role>) {
    stage.member_mut(subject).invited = role;
    let key = keys::person_room(subject.person(), room.id());
    stage.put(Table::Invitation, &key, role.map(|_| vec![1]));
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::entry::{Gap, GapReason};
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::read::{RoomFilter, list_rooms};
    use crate::testkit::{ANN, BOB, CID, ROOM, World};

    fn invite(person: PersonId, role: Role) -> Action {
        Action::Invite { room: ROOM, person, role }
    }

    #[test]
    fn in_a_private_room_history_begins_with_the_invitation() {
        let mut world = World::with_bob(Role::Member);
        let page = world.page(BOB, 0).expect("a page");
        assert_eq!(page.gaps, [Gap { from: 1, to: 1, reason: GapReason::BeforeMembership }]);
        assert_eq!((page.entries.len(), page.from, page.to), (1, 1, 2));
        assert_eq!(world.act(ANN, invite(BOB, Role::Guest)), Err(Refusal::AlreadyMember));
    }

    #[test]
    fn inviting_requires_a_sufficient_role() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(BOB, invite(CID, Role::Owner)), Err(Refusal::NotAllowed));
        assert_eq!(world.act(BOB, invite(CID, Role::Guest)), Ok(3));
        let other = PersonId::from_bytes([9; 16]);
        assert_eq!(world.act(CID, invite(other, Role::Guest)), Err(Refusal::NotAllowed));
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: CID }), Ok(4));
        assert_eq!(
            world.act(BOB, invite(CID, Role::Member)),
            Err(Refusal::NotAllowed),
            "a member cannot invite a user whom an owner removed"
        );
        assert_eq!(world.act(ANN, invite(CID, Role::Member)), Ok(5));
        assert_eq!(world.act(ANN, invite(PersonId::SYSTEM, Role::Member)), Err(Refusal::InvalidAction));
    }
    // Promise roles-are-enforced.
    #[test]
    fn former_member_returns_only_by_accepting_the_invitation() {
        let mut world = World::with_bob(Role::Member);
        let (join, leave) = (Action::Join { room: ROOM }, Action::Leave { room: ROOM });
        let none = Content::default;
        let invited = |world: &World| {
            let Ok(rooms) = list_rooms(&world.rows, BOB, RoomFilter::Invited, None, 10);
            rooms.items.into_iter().map(|room| (room.room, room.name, room.role, room.invited)).collect::<Vec<_>>()
        };
        assert_eq!(world.run_at(2, BOB, leave, &none()), Ok(3));
        assert_eq!(world.say(ANN, "between"), Ok(4));
        assert_eq!(world.act(BOB, join), Err(Refusal::RoomUnknown));
        assert_eq!(world.act(ANN, invite(BOB, Role::Guest)), Ok(5));
        assert_eq!(world.act(ANN, invite(BOB, Role::Owner)), Err(Refusal::AlreadyInvited));
        world.reload();
        assert_eq!((world.seqs(BOB), world.say(BOB, "no")), (vec![2, 3], Err(Refusal::RoomUnknown)));
        assert_eq!(invited(&world), [(ROOM, "room".to_owned(), None, Some(Role::Guest))]);
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(6), "the invitation is withdrawn");
        assert_eq!((invited(&world), world.act(BOB, join)), (vec![], Err(Refusal::RoomUnknown)));
        assert_eq!(world.act(ANN, invite(BOB, Role::Guest)), Ok(7), "the invitation does not re-add the user");
        assert_eq!(world.act(BOB, join), Ok(8));
        assert_eq!((invited(&world), world.seqs(BOB)), (vec![], vec![2, 3, 8]));
        assert_eq!(world.entry(BOB, 8).role, Some(Role::Guest));
    }

    #[test]
    fn invitation_readds_former_member_at_level_1() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(BOB, Action::Leave { room: ROOM }), Ok(3));
        assert_eq!(world.act(ANN, invite(BOB, Role::Guest)), Ok(4));
        assert_eq!(world.say(BOB, "again"), Ok(5));
    }
}
