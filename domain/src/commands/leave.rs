//! A member leaves a room. The `Left` entry is the last one that they see.

use super::{Allowed, Done, Draft, add_entry, hide, list};
use crate::base::kind::Kind;
use crate::model::room::{Role, Visibility};
use crate::stage::{MemberAt, RoomAt, Stage};

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, actor: MemberAt) -> Done {
    if stage.room(room).is_some_and(|room| room.closed || room.visibility == Visibility::Direct) {
        return hide::apply(stage, allowed, room, actor);
    }
    let done = add_entry(stage, allowed, Kind::Left, room, Draft::default());
    end_membership(stage, room, actor, false);
    done
}

/// Ends a user's membership at the room's newest entry.
pub(super) fn end_membership(stage: &mut Stage<'_>, at: RoomAt, left: MemberAt, removed: bool) {
    let seq = stage.room_mut(at).head;
    let member = stage.member_mut(left);
    let owner = member.role == Role::Owner;
    member.end(seq, removed);
    let room = stage.room_mut(at);
    room.members -= 1;
    room.owners -= u64::from(owner);
    // A DM stays in both users' room lists, so that they can still read it.
    if room.visibility != Visibility::Direct {
        list(stage, left, at, false);
    }
}

#[cfg(test)]
mod tests {
    use crate::base::refusal::Refusal;
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::testkit::{ANN, BOB, ROOM, World};

    const LEAVE: Action = Action::Leave { room: ROOM };

    #[test]
    fn former_member_sees_nothing_after_leaving() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(BOB, LEAVE), Ok(3));
        assert_eq!(world.say(ANN, "after"), Ok(4));
        let page = world.page(BOB, 0).expect("earlier entries stay readable");
        assert_eq!((page.entries.len(), page.head, page.to, page.ended), (2, 3, 3, true));
        assert_eq!(world.act(BOB, LEAVE), Err(Refusal::RoomUnknown));
    }

    #[test]
    fn last_owner_cannot_leave_while_other_members_remain() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(ANN, LEAVE), Err(Refusal::LastOwner));
        assert_eq!(world.act(ANN, Action::SetRole { room: ROOM, person: BOB, role: Role::Owner }), Ok(3));
        assert_eq!(world.act(ANN, LEAVE), Ok(4));
        assert_eq!(world.act(BOB, LEAVE), Ok(5));
    }
}
