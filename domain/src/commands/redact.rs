//! Hides a message and its edits; the texts stay in the audit log. The message is removed from pins, mentions and
//! counts, but its thread stays.

use super::{Allowed, Done, Draft, add_entry, edit, mention, pin, reply};
use crate::audit_log::event::ContentState;
use crate::base::kind::Kind;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;

pub(super) fn apply(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    target: u64,
) -> Result<Done, ReadFailed> {
    reply::check_root(stage, room, target)?;
    let draft = Draft { target: Some(target), ..Draft::default() };
    let done = add_entry(stage, allowed, Kind::Redaction, room, draft);
    let row = edit::change(stage, room, target, ContentState::Redacted)?;
    reply::redact(stage, room, target, &row)?;
    mention::redact(stage, room, target)?;
    pin::drop(stage, room, target)?;
    Ok(done)
}

#[cfg(test)]
mod tests {
    use crate::base::refusal::Refusal;
    use crate::crypto::envelope::Body;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::testkit::{ANN, BOB, ROOM, World};

    const REDACT: Action = Action::RedactMessage { room: ROOM, target: 3 };

    #[test]
    fn redaction_hides_message_and_edits_but_keeps_them_stored() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(BOB, "secret"), Ok(3));
        let edit = Action::EditMessage { room: ROOM, target: 3 };
        assert_eq!(world.run(BOB, edit, &Content::text("still secret")), Ok(4));
        let reason = Content { reason: Some("wrong room".into()), ..Content::default() };
        assert_eq!(world.run(ANN, REDACT, &reason), Ok(5));
        for seq in [3, 4] {
            assert_eq!(world.entry(BOB, seq).content.len(), 0, "{seq}");
            let Ok(Some(row)) = crate::lookup::events::event(&world.rows, ROOM, seq) else { panic!("kept") };
            let Body::Kept { content, .. } = row.body else { panic!("kept") };
            assert!(Content::decode(&content.bytes).expect("content").text.expect("text").contains("secret"));
        }
        assert_eq!(world.entry(BOB, 3).changed_by, 5);
        assert_eq!(world.run(BOB, edit, &Content::text("again")), Err(Refusal::TargetRedacted));
        assert_eq!(world.act(BOB, REDACT), Err(Refusal::TargetRedacted));
        world.reload();
    }

    #[test]
    fn only_authors_and_owners_can_redact() {
        for (actor, expected) in [(ANN, Ok(4)), (BOB, Ok(4))] {
            let mut world = World::with_bob(Role::Guest);
            assert_eq!(world.say(BOB, "x"), Ok(3));
            assert_eq!(world.act(actor, REDACT), expected);
        }
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "x"), Ok(3));
        assert_eq!(world.act(BOB, REDACT), Err(Refusal::NotAllowed));
    }
}
