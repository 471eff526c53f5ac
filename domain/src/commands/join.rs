//! A person joins a public room and sees all of its history, or returns to any room by invitation.

use super::{Allowed, Done, Draft, add_entry, hide, invite, list};
use crate::base::kind::Kind;
use crate::level::SECOND_PEOPLE;
use crate::model::member::Member;
use crate::model::room::{Role, Visibility};
use crate::rules::rule_id::RuleId;
use crate::stage::{MemberAt, RoomAt, Stage};

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, actor: MemberAt) -> Done {
    if stage.member(actor).is_some_and(Member::is_current) {
        return hide::undo(stage, allowed, room, actor);
    }
    let role = match stage.member(actor) {
        // A room has an owner: who enters an empty one governs it.
        _ if stage.room(room).is_some_and(|room| room.members == 0) => Role::Owner,
        Some(Member { invited: Some(role), .. }) => *role,
        // A guest who leaves and comes back is no more than a guest.
        Some(member) if member.role == Role::Guest => Role::Guest,
        _ => Role::Member,
    };
    let draft = Draft { role: Some(role), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::Joined, room, draft);
    admit(stage, allowed, room, actor, role);
    done
}

/// Makes a person a member by the room's newest entry. What was said in a public room, or in the history that a private
/// one shares, is for them as well, unless the rule book keeps it from them.
pub(super) fn admit(stage: &mut Stage<'_>, allowed: &Allowed<'_>, at: RoomAt, member: MemberAt, role: Role) {
    let parted = [RuleId::ContactsTalk, RuleId::SeenFromNow].iter().any(|rule| rule.number() == allowed.rule);
    let from_now = parted && stage.warm.head.level >= SECOND_PEOPLE;
    let is_public = stage.room(at).is_some_and(|room| room.visibility == Visibility::Public);
    let shared = stage.room(at).and_then(|room| room.settings.shared_from);
    let shared = shared.filter(|_| allowed.rule == RuleId::ReadsSharedHistory.number());
    seat(stage, at, member, role, if is_public && !from_now { Some(1) } else { shared });
}

/// Makes a person a member by the room's newest entry, who sees the room `from` a seq or else from that entry on.
pub(super) fn seat(stage: &mut Stage<'_>, at: RoomAt, member: MemberAt, role: Role, from: Option<u64>) {
    let room = stage.room_mut(at);
    room.members += 1;
    room.owners += u64::from(role == Role::Owner);
    let since = room.head;
    let from = from.unwrap_or(since);
    match stage.member(member) {
        Some(before) => {
            if before.invited.is_some() {
                invite::offer(stage, at, member, None);
            }
            stage.member_mut(member).come_back(role, since, from);
        }
        None => stage.put_member(member, Member::new(role, since, from)),
    }
    list(stage, member, at, true);
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::rules::meeting::Meeting;
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    const JOIN: Action = Action::Join { room: ROOM };

    #[test]
    fn public_rooms_are_entered_with_all_their_history() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.say(ANN, "before"), Ok(2));
        assert_eq!(world.page(BOB, 0), Err(Refusal::NotMember));
        assert_eq!(world.act(BOB, JOIN), Ok(3));
        assert_eq!(world.seqs(BOB), [1, 2, 3]);
        assert_eq!(world.act(BOB, JOIN), Err(Refusal::AlreadyMember));
    }

    /// As whoever proposes has found it in the rule book.
    fn judged(world: &mut World, actor: PersonId, action: Action, meeting: Meeting) -> Result<Outcome, Refusal> {
        let drawn = 1_000 + 10 * world.events.len() as u64 + meeting as u64;
        let rule = meeting.rule().expect("a rule that says so").number();
        let command = Command { level: 3, rule, book: 1, ..command(drawn, actor, action, &Content::default()) };
        match world.apply(vec![command])[0] {
            Outcome::Refused(refusal) => Err(refusal),
            done => Ok(done),
        }
    }

    // Promise walls-hold.
    #[test]
    fn whom_the_rule_book_parts_from_those_who_were_there_reads_nothing_of_before() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.say(ANN, "before"), Ok(2));
        assert!(judged(&mut world, BOB, JOIN, Meeting::FromNow).is_ok());
        assert_eq!(world.seqs(BOB), [3]);
        let invite = Action::Invite { room: ROOM, person: CID, role: Role::Guest };
        assert!(judged(&mut world, ANN, invite, Meeting::Contact).is_ok());
        assert_eq!(world.seqs(CID), [4]);
    }

    #[test]
    fn who_may_not_enter_is_told_why() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(judged(&mut world, BOB, JOIN, Meeting::Ask), Err(Refusal::ContactNeeded));
        assert_eq!(judged(&mut world, BOB, JOIN, Meeting::Never), Err(Refusal::RoomUnknown));
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(BOB, JOIN), Ok(2));
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(3));
        assert_eq!(judged(&mut world, BOB, JOIN, Meeting::Never), Err(Refusal::KeptApart), "no owner can invite him");
    }

    #[test]
    fn private_rooms_are_not_even_known() {
        let mut world = World::with_room(Visibility::Private);
        assert_eq!(world.act(BOB, JOIN), Err(Refusal::RoomUnknown));
    }

    #[test]
    fn who_was_removed_waits_for_an_owner() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(BOB, JOIN), Ok(2));
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(3));
        assert_eq!(world.act(BOB, JOIN), Err(Refusal::Removed));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Member }), Ok(4));
        assert_eq!(world.act(BOB, Action::Leave { room: ROOM }), Ok(5));
        assert_eq!(world.act(BOB, JOIN), Ok(6));
    }

    #[test]
    fn who_enters_an_empty_room_owns_it() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(ANN, Action::Leave { room: ROOM }), Ok(2));
        assert_eq!(world.act(BOB, JOIN), Ok(3));
        assert_eq!(world.entry(BOB, 3).role, Some(Role::Owner));
    }

    #[test]
    fn guests_stay_guests() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Guest }), Ok(2));
        assert_eq!(world.act(BOB, Action::Leave { room: ROOM }), Ok(3));
        assert_eq!(world.act(BOB, JOIN), Ok(4));
        assert_eq!(world.entry(ANN, 4).role, Some(Role::Guest));
    }
}
