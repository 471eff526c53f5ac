//! Edits a message. The new text is an entry of its own; the old text stays where it is.

use super::{Allowed, Done, Draft, acknowledge, add_entry, call, mention};
use crate::audit_log::event::{ContentState, EventRow};
use crate::base::bug::{self, Bug};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::proposal::outcome::Outcome;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;

pub(super) fn apply(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
) -> Result<Done, ReadFailed> {
    if bug::is(Bug::EditWithoutEntry) {
        return Ok(Done::Already(Outcome::Committed { seq: target, time_us: 0, repeated: false }));
    }
    if acknowledge::request(stage, room, target)?.is_some() {
        return Ok(Done::Refused(Refusal::TextFixed));
    }
    if call::is_call(stage, room, target)? {
        return Ok(Done::Refused(Refusal::CallFixed));
    }
    let draft = Draft { target: Some(target), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::Edit, room, draft);
    change(stage, room, target, ContentState::Edited)?;
    mention::edit(stage, allowed, room, target)?;
    Ok(done)
}

/// Marks a message as changed by the room's newest entry, and returns the updated row.
pub(super) fn change(
    stage: &mut Stage<'_>,
    room: RoomAt,
    target: u64,
    state: ContentState,
) -> Result<EventRow, ReadFailed> {
    let mut row = stage.event(room, target)?.expect("authorisation found the target");
    row.changed_by = stage.room(room).expect("authorisation found the room").head;
    row.state = state;
    stage.replace_event(room, target, &row)?;
    Ok(row)
}

#[cfg(test)]
mod tests {
    use crate::base::refusal::Refusal;
    use crate::model::content::Content;
    use crate::model::entry::{Gap, GapReason};
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::testkit::{ANN, BOB, CID, ROOM, World};

    #[test]
    fn edit_keeps_old_text_and_links_to_new_entry() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(BOB, "tpyo"), Ok(3));
        let edit = Action::EditMessage { room: ROOM, target: 3 };
        assert_eq!(world.run(BOB, edit, &Content::text("typo")), Ok(4));
        assert_eq!(world.text(ANN, 3).as_deref(), Some("tpyo"));
        assert_eq!(world.text(ANN, 4).as_deref(), Some("typo"));
        assert_eq!((world.entry(ANN, 3).changed_by, world.entry(ANN, 4).target), (4, Some(3)));
        world.reload();
    }

    // Promise members-only: An edit does not reveal a message to a user who may not see it.
    #[test]
    fn edit_is_withheld_from_members_who_joined_after_the_message() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "before Cid"), Ok(3));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }), Ok(4));
        assert_eq!(world.say(ANN, "to all"), Ok(5));
        let edit = |target| Action::EditMessage { room: ROOM, target };
        assert_eq!(world.run(ANN, edit(3), &Content::text("before Cid.")), Ok(6));
        assert_eq!(world.run(ANN, edit(5), &Content::text("to all.")), Ok(7));
        assert_eq!((world.seqs(CID), world.seqs(BOB)), (vec![4, 5, 7], vec![2, 3, 4, 5, 6, 7]));
        let gaps = world.page(CID, 3).expect("a page").gaps;
        assert_eq!(gaps, [Gap { from: 6, to: 6, reason: GapReason::Withheld }]);
    }

    #[test]
    fn only_authors_can_edit_and_only_their_messages() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(BOB, "mine"), Ok(3));
        let mut edit =
            |actor, target| world.run(actor, Action::EditMessage { room: ROOM, target }, &Content::text("x"));
        assert_eq!(edit(ANN, 3), Err(Refusal::NotAllowed));
        for target in [0, 1, 2, 99] {
            assert_eq!(edit(BOB, target), Err(Refusal::TargetUnknown), "{target}");
        }
        assert_eq!(edit(BOB, 3), Ok(4));
        assert_eq!(edit(BOB, 4), Err(Refusal::TargetUnknown), "an edit cannot be edited");
    }
}
