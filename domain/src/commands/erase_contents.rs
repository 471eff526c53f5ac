//! Erases contents: the text, and the salt with which it could be guessed. The commitment stays, so that the audit
//! log's Merkle tree still verifies. An encrypted store also destroys the content's key.
//!
//! This module only changes the rows. The calling command decides who may erase what, and why.

use std::collections::BTreeSet;

use crate::audit_log::event::{ContentState, EventRow};
use crate::base::kind::Kind;
use crate::commands::{draft, hook, link_preview, mention, pin, react, reply};
use crate::crypto::envelope::Body;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;

/// Erases the contents of a room's entries with their edits and link previews, skipping those already erased. An erased
/// message is permanently hidden, like a redacted one: it leaves pins, mentions and counts, but its thread stays.
///
/// `by` is the seq of the room entry that records the erasure, or 0 if there is none. It becomes the messages'
/// `changed_by`. `state` is the new state of the contents.
pub(crate) fn entries(
    stage: &mut Stage<'_>,
    room: RoomAt,
    seqs: &[u64],
    by: u64,
    state: ContentState,
) -> Result<(), ReadFailed> {
    // The messages that may have edits, and the highest seq at which such an edit can be.
    let (mut changed, mut last_change) = (BTreeSet::new(), 0);
    for &seq in seqs {
        let Some(mut row) = stage.event(room, seq)?.filter(|row| matches!(row.body, Body::Kept { .. })) else {
            continue;
        };
        let (is_message, was_shown) = (row.kind.is_message(), !row.state.is_hidden());
        if is_message && row.changed_by > seq {
            changed.insert(seq);
            last_change = last_change.max(row.changed_by);
        }
        if by > 0 && row.kind.is_written() {
            row.changed_by = by;
        }
        blank(stage, room, seq, &mut row, state)?;
        if row.kind == Kind::Reaction
            && let Some(message) = row.target
        {
            react::forget(stage, room, message, seq)?;
        }
        if row.kind == Kind::Draft {
            draft::erase(stage, room, seq, &row)?;
        }
        if row.kind == Kind::Scheduled {
            super::schedule::release_files(stage, row.index)?;
        }
        if row.kind == Kind::HookAdded {
            hook::erase(stage, room, seq, &row)?;
        }
        if is_message {
            for at in link_preview::forget(stage, room, seq)? {
                if let Some(mut preview) = stage.event(room, at)?.filter(|row| matches!(row.body, Body::Kept { .. })) {
                    blank(stage, room, at, &mut preview, state)?;
                }
            }
        }
        if is_message && was_shown {
            reply::redact(stage, room, seq, &row)?;
            mention::redact(stage, room, seq)?;
            pin::drop(stage, room, seq)?;
        }
    }
    if let Some(changes) = stage.indexed_changes(room.id(), &changed)? {
        for at in changes {
            let is_kept_edit = |row: &EventRow| row.kind == Kind::Edit && matches!(row.body, Body::Kept { .. });
            if let Some(mut edit) = stage.event(room, at)?.filter(is_kept_edit) {
                blank(stage, room, at, &mut edit, state)?;
            }
        }
        return Ok(());
    }
    // Find the edits of all messages in one scan, since the last edit may be far behind its message.
    let mut next = changed.first().map_or(u64::MAX, |first| first + 1);
    while next <= last_change {
        let block = stage.events_from(room, next)?;
        let Some((last, _)) = block.last() else { break };
        next = last + 1;
        for (at, mut edit) in block {
            let is_their_edit = edit.kind == Kind::Edit && edit.target.is_some_and(|target| changed.contains(&target));
            if is_their_edit && matches!(edit.body, Body::Kept { .. }) {
                blank(stage, room, at, &mut edit, state)?;
            }
        }
    }
    Ok(())
}

/// Replaces an entry's content with its commitment.
fn blank(
    stage: &mut Stage<'_>,
    room: RoomAt,
    seq: u64,
    row: &mut EventRow,
    state: ContentState,
) -> Result<(), ReadFailed> {
    row.state = state;
    row.body = Body::Erased(row.commitment());
    stage.erase_event(room, seq, row)
}

#[cfg(test)]
mod tests {
    use crate::base::refusal::Refusal;
    use crate::lookup::leaf::leaf;
    use crate::lookup::record::record;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::{Action, Command};
    use crate::store::rows::Table;
    use crate::testkit::{ANN, BOB, ROOM, SHARD, World, command};

    const EDIT: Action = Action::EditMessage { room: ROOM, target: 3 };

    /// Erases a message, and returns the number of rows erased.
    fn erase(world: &mut World, seq: u64) -> usize {
        let Ok(applied) = world.shard.erase_for_tests(&world.rows, ROOM, seq);
        world.rows.commit(&applied.changes);
        applied.erased.len()
    }

    fn contains_text(world: &World, text: &str) -> bool {
        world.rows.iter().any(|(_, _, row)| row.windows(text.len()).any(|at| at == text.as_bytes()))
    }

    // Promise secrets-stay-secret.
    #[test]
    fn erasing_a_message_erases_its_edits_and_keeps_merkle_root() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(BOB, "my secret"), Ok(3));
        assert_eq!(world.run(BOB, EDIT, &Content::text("a secret")), Ok(4));
        assert_eq!(world.say(ANN, "hm"), Ok(5));
        assert_eq!(world.run(BOB, EDIT, &Content::text("no secret")), Ok(6));
        let (root, size) = (world.shard.record_root(), world.shard.record_size());
        assert_eq!(erase(&mut world, 3), 3);
        assert!(!contains_text(&world, "secret") && contains_text(&world, "hm"));
        // Reloading recomputes the leaves and compares them with the Merkle tree.
        world.reload();
        assert_eq!((world.shard.record_root(), world.shard.record_size()), (root, size));
        for index in 0..size {
            let Ok(Some(_)) = leaf(&world.rows, SHARD, index) else { panic!("entry {index} stays") };
        }
        assert_eq!([3, 4, 6].map(|seq| world.entry(ANN, seq).content.len()), [0; 3]);
        assert_eq!(world.run(BOB, EDIT, &Content::text("again")), Err(Refusal::TargetRedacted));
        let Ok(entries) = record(&world.rows, SHARD, 0, 100, 1 << 20);
        assert_eq!(entries.iter().filter(|entry| entry.content().is_none()).count(), 3);
    }

    #[test]
    fn erasing_several_messages_erases_their_interleaved_edits() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(
            (world.say(BOB, "one secret"), world.say(BOB, "two secrets"), world.say(BOB, "kept")),
            (Ok(3), Ok(4), Ok(5))
        );
        for (target, seq) in [(4, 6), (5, 7), (3, 8)] {
            let edit = Action::EditMessage { room: ROOM, target };
            let text = if target == 5 { "kept, too" } else { "no secret" };
            assert_eq!(world.run(BOB, edit, &Content::text(text)), Ok(seq));
        }
        let gone = Content { gone: Some("3-4".into()), reason: Some("GDPR 17".into()), ..Content::default() };
        assert_eq!(world.run_at(2, ANN, Action::Erase { room: ROOM, holds: 0, changed: 8 }, &gone), Ok(9));
        assert!(!contains_text(&world, "secret") && contains_text(&world, "kept, too"));
        world.reload();
    }

    #[test]
    fn retry_after_erasure_gets_the_original_outcome() {
        let mut world = World::with_bob(Role::Member);
        let send = command(77, BOB, Action::SendMessage { room: ROOM }, &Content::text("once"));
        let first = world.apply(vec![send.clone()]);
        erase(&mut world, 3);
        let again = world.apply(vec![Command { salt: crate::crypto::envelope::Salt([9; 32]), ..send }]);
        assert_eq!(again.len(), first.len());
        assert!(matches!(again[0], crate::proposal::outcome::Outcome::Committed { seq: 3, repeated: true, .. }));
    }

    #[test]
    fn erasing_a_reply_again_changes_nothing() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "lunch?"), Ok(3));
        assert_eq!(world.run_at(2, BOB, Action::Reply { room: ROOM, target: 3 }, &Content::text("yes")), Ok(4));
        assert_eq!(world.run_at(2, ANN, Action::Pin { room: ROOM, target: 4 }, &Content::default()), Ok(5));
        erase(&mut world, 4);
        let before = world.rows.clone();
        erase(&mut world, 4);
        assert_eq!(world.rows, before);
        assert_eq!(world.page(BOB, 0).expect("a page").threads.iter().map(|of| of.replies).sum::<u64>(), 0);
        assert!(!world.rows.iter().any(|(table, _, _)| table == Table::Pins));
    }

    #[test]
    fn erased_reaction_is_removed_from_reaction_totals() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "shipped"), Ok(3));
        let word = Content { reaction: Some("telling".into()), ..Content::default() };
        assert_eq!(world.run_at(2, BOB, Action::React { room: ROOM, target: 3 }, &word), Ok(4));
        erase(&mut world, 4);
        assert!(!contains_text(&world, "telling"));
        assert_eq!(world.run_at(2, BOB, Action::React { room: ROOM, target: 3 }, &word), Ok(5));
    }
}
