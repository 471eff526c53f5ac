//! Removes a member, who sees nothing after the `Removed` entry, or withdraws a former member's invitation.

use super::{Allowed, Done, Draft, add_entry, invite, leave};
use crate::base::kind::Kind;
use crate::model::member::Member;
use crate::rules::rule_id::RuleId;
use crate::stage::{MemberAt, RoomAt, Stage};

pub(super) fn apply(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, subject: MemberAt) -> Done {
    let draft = Draft { person: Some(subject.person()), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::Removed, room, draft);
    match stage.member(subject).is_some_and(Member::is_current) {
        // A user who is removed from a branch only because they left its origin may return if they rejoin the origin.
        true => leave::end_membership(stage, room, subject, allowed.rule != RuleId::BranchFollowsOrigin.number()),
        false => invite::offer(stage, room, subject, None),
    }
    done
}

#[cfg(test)]
mod tests {
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::entry::GapReason;
    use crate::model::room::{Role, Visibility};
    use crate::proposal::command::Action;
    use crate::read::{members, room_view, unread};
    use crate::testkit::{ANN, BOB, CID, ROOM, World};

    const REMOVE: Action = Action::Remove { room: ROOM, person: BOB };

    #[test]
    fn removed_member_sees_nothing_after_the_removal() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(ANN, REMOVE), Ok(3));
        assert_eq!(world.say(ANN, "after"), Ok(4));
        assert_eq!(world.seqs(BOB), [2, 3]);
        assert!(world.page(BOB, 3).expect("an empty page").entries.is_empty());
        assert_eq!(world.say(BOB, "still here"), Err(Refusal::RoomUnknown));
        let Ok(listing) = members(&world.rows, BOB, ROOM, None, 10);
        assert_eq!(listing, Err(Refusal::RoomUnknown));
        assert_eq!(unread(&world.rows, BOB, &[ROOM]), Ok(vec![]));
    }

    // Promise members-only.
    #[test]
    fn old_entries_do_not_reveal_changes_after_the_removal() {
        let mut world = World::with_room(Visibility::Public);
        assert_eq!(world.act(BOB, Action::Join { room: ROOM }), Ok(2));
        assert_eq!(world.say(BOB, "mine"), Ok(3));
        assert_eq!(world.say(ANN, "hers"), Ok(4));
        assert_eq!(world.act(ANN, REMOVE), Ok(5));
        assert_eq!(world.run(ANN, Action::EditMessage { room: ROOM, target: 4 }, &Content::text("new")), Ok(6));
        assert_eq!(world.act(ANN, Action::RedactMessage { room: ROOM, target: 3 }), Ok(7));
        for (seq, changed_by) in [(3, 7), (4, 6)] {
            assert_eq!((world.entry(BOB, seq).changed_by, world.entry(ANN, seq).changed_by), (0, changed_by));
        }
        assert_eq!(world.text(BOB, 4).as_deref(), Some("hers"));
        let seen = |person| match room_view(&world.rows, person, ROOM) {
            Ok(Ok(view)) => (view.head, view.members),
            other => panic!("a public room is found: {other:?}"),
        };
        assert_eq!((seen(BOB), seen(ANN), seen(CID)), ((5, 0), (7, 1), (7, 1)));
    }

    #[test]
    fn returning_member_does_not_see_missed_messages() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(ANN, REMOVE), Ok(3));
        assert_eq!(world.say(ANN, "between"), Ok(4));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Guest }), Ok(5));
        let page = world.page(BOB, 1).expect("a page");
        assert_eq!(page.entries.iter().map(|e| e.seq).collect::<Vec<_>>(), [2, 3, 5]);
        assert_eq!((page.gaps[0].from, page.gaps[0].to, page.gaps[0].reason), (4, 4, GapReason::BeforeMembership));
        assert!(!page.ended);
    }

    #[test]
    fn only_owners_can_remove_and_only_other_members() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(BOB, Action::Remove { room: ROOM, person: ANN }), Err(Refusal::NotAllowed));
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: ANN }), Err(Refusal::InvalidAction));
        assert_eq!(world.act(ANN, REMOVE), Ok(3));
        assert_eq!(world.act(ANN, REMOVE), Err(Refusal::PersonNotMember));
    }
}
