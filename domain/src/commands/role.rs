//! Changes a member's role.

use super::{Allowed, Done, Draft, add_entry};
use crate::base::kind::Kind;
use crate::model::room::Role;
use crate::stage::{MemberAt, RoomAt, Stage};

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, subject: MemberAt, role: Role) -> Done {
    let draft = Draft { person: Some(subject.person()), role: Some(role), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::Role, at, draft);
    set_role(stage, at, subject, role);
    done
}

/// Makes a member an owner on an operator's request, for rooms whose last owner is permanently gone.
pub(super) fn name_owner(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, subject: MemberAt) -> Done {
    let draft = Draft { person: Some(subject.person()), role: Some(Role::Owner), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::OwnerNamed, at, draft);
    set_role(stage, at, subject, Role::Owner);
    done
}

fn set_role(stage: &mut Stage<'_>, at: RoomAt, subject: MemberAt, role: Role) {
    let member = stage.member_mut(subject);
    let was = std::mem::replace(&mut member.role, role);
    let room = stage.room_mut(at);
    room.owners += u64::from(role == Role::Owner);
    room.owners -= u64::from(was == Role::Owner);
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::testkit::{ANN, BOB, CID, ROOM, World};

    fn set(person: PersonId, role: Role) -> Action {
        Action::SetRole { room: ROOM, person, role }
    }

    #[test]
    fn last_owner_cannot_be_demoted() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(ANN, set(ANN, Role::Member)), Err(Refusal::LastOwner));
        assert_eq!(world.act(ANN, set(BOB, Role::Owner)), Ok(3));
        assert_eq!(world.act(ANN, set(ANN, Role::Member)), Ok(4));
        assert_eq!(world.act(BOB, set(BOB, Role::Guest)), Err(Refusal::LastOwner));
        assert_eq!(world.act(BOB, set(BOB, Role::Owner)), Ok(5), "setting the same role is allowed");
    }

    // Promise roles-are-enforced: An operator can make a member an owner, and no other user can do so from outside the
    // room.
    #[test]
    fn operator_can_make_a_member_an_owner() {
        let mut world = World::with_bob(Role::Member);
        let mut name = |person| world.run_at(2, CID, Action::NameOwner { room: ROOM, person }, &Content::default());
        assert_eq!((name(CID), name(BOB)), (Err(Refusal::PersonNotMember), Ok(3)));
        assert_eq!(world.act(BOB, Action::Remove { room: ROOM, person: ANN }), Ok(4));
        assert_eq!(world.act(BOB, set(BOB, Role::Guest)), Err(Refusal::LastOwner));
    }

    #[test]
    fn operator_cannot_make_themselves_an_owner() {
        let mut world = World::with_bob(Role::Guest);
        let name = Action::NameOwner { room: ROOM, person: BOB };
        assert_eq!(world.run_at(3, BOB, name, &Content::default()), Err(Refusal::AboutYou));
        assert_eq!(world.run_at(3, CID, name, &Content::default()), Ok(3));
    }

    #[test]
    fn only_owners_set_roles_of_members() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(BOB, set(BOB, Role::Owner)), Err(Refusal::NotAllowed));
        assert_eq!(world.act(ANN, set(CID, Role::Owner)), Err(Refusal::PersonNotMember));
    }
}
