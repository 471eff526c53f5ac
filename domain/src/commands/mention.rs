//! Maintains the index of mentions. Each mentioned user has a row for the room, and the message has a row that lists
//! those users, so that an edit or a redaction can withdraw mentions.

use super::{Allowed, Done, time_index};
use crate::base::ids::PersonId;
use crate::limits::MAX_MENTIONS_KEPT;
use crate::model::member::Member;
use crate::model::mentions::{self, Mention, decode_people, encode_people};
use crate::model::row::{Row, SeqRow};
use crate::proposal::command::Command;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

/// Indexes the mentions of the message that was just added.
pub(super) fn index_new_message(stage: &mut Stage<'_>, command: &Command, room: RoomAt) -> Result<(), ReadFailed> {
    if command.mentioned.is_empty() {
        return Ok(());
    }
    let message = stage.room_mut(room).head;
    change(stage, room, message, &[], &command.mentioned, command.actor)
}

/// Replaces a message's mentions after an edit. Users who are still mentioned keep their read state.
pub(super) fn edit(stage: &mut Stage<'_>, allowed: &Allowed<'_>, room: RoomAt, message: u64) -> Result<(), ReadFailed> {
    let before = mentioned_people(stage, room, message)?;
    match before.is_empty() && allowed.command.mentioned.is_empty() {
        true => Ok(()),
        false => change(stage, room, message, &before, &allowed.command.mentioned, allowed.command.actor),
    }
}

pub(crate) fn redact(stage: &mut Stage<'_>, room: RoomAt, message: u64) -> Result<(), ReadFailed> {
    let before = mentioned_people(stage, room, message)?;
    if before.is_empty() { Ok(()) } else { change(stage, room, message, &before, &[], PersonId::SYSTEM) }
}

/// Marks one mention as read. This is never undone, so a retry needs no deduplication row.
pub(super) fn mark_read(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    seq: u64,
) -> Result<Done, ReadFailed> {
    let key = keys::person_room(allowed.command.actor, room.id());
    let mut all: Vec<SeqRow> =
        Row::stored(Table::MentionsRead, stage.get(Table::MentionsRead, &key)?).unwrap_or_default();
    if stage.room(room).is_some_and(|room| seq <= room.head) && !all.contains(&SeqRow { seq }) {
        all.push(SeqRow { seq });
        // Twice the limit, since a user has both personal mentions and mentions of the whole room.
        all.drain(..all.len().saturating_sub(2 * MAX_MENTIONS_KEPT));
        stage.put(Table::MentionsRead, &key, Some(all.encode()));
    }
    Ok(Done::Already(allowed.committed(seq, false)))
}

fn mentioned_people(stage: &Stage<'_>, room: RoomAt, message: u64) -> Result<Vec<PersonId>, ReadFailed> {
    let row = stage.get(Table::Mentions, &keys::event(room.id(), message))?;
    Ok(row.map(|row| expect_intact(decode_people(&row), Table::Mentions)).unwrap_or_default())
}

fn change(
    stage: &mut Stage<'_>,
    room: RoomAt,
    message: u64,
    before: &[PersonId],
    wanted: &[PersonId],
    author: PersonId,
) -> Result<(), ReadFailed> {
    let mention = Mention { message, by: stage.room_mut(room).head, time_us: stage.warm.head.last_us, author };
    let mut now = Vec::with_capacity(wanted.len());
    for person in wanted {
        let is_notified =
            *person == PersonId::SYSTEM || (*person != author && is_current_member(stage, room, *person)?);
        if is_notified && !now.contains(person) {
            now.push(*person);
        }
    }
    for person in before.iter().filter(|person| !now.contains(person)) {
        list(stage, room, *person, |all| all.retain(|mention| mention.message != message))?;
    }
    for person in now.iter().filter(|person| !before.contains(person)) {
        list(stage, room, *person, |all| {
            if all.len() == MAX_MENTIONS_KEPT {
                all.remove(0);
            }
            all.push(mention);
        })?;
    }
    let row = (!now.is_empty()).then(|| encode_people(&now));
    stage.put(Table::Mentions, &keys::event(room.id(), message), row);
    Ok(())
}

pub(super) fn is_current_member(stage: &mut Stage<'_>, room: RoomAt, person: PersonId) -> Result<bool, ReadFailed> {
    let member = stage.load_member(room, person)?;
    Ok(stage.member(member).is_some_and(Member::is_current))
}

/// Updates the list of messages that mention a user in a room.
fn list(
    stage: &mut Stage<'_>,
    room: RoomAt,
    person: PersonId,
    update: impl FnOnce(&mut Vec<Mention>),
) -> Result<(), ReadFailed> {
    let key = keys::person_room(person, room.id());
    let row = stage.get(Table::Mentioned, &key)?;
    let mut all = row.map(|row| expect_intact(mentions::decode(&row), Table::Mentioned)).unwrap_or_default();
    let times = |all: &[Mention]| all.iter().map(|mention| mention.time_us).collect();
    let before = times(&all);
    update(&mut all);
    time_index::update(stage, (Table::Mentioned, person, room.id()), before, times(&all));
    stage.put(Table::Mentioned, &key, (!all.is_empty()).then(|| mentions::encode(&all)));
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::base::ids::PersonId;
    use crate::limits::MAX_MENTIONS_KEPT;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::{Action, Command};
    use crate::proposal::outcome::Outcome;
    use crate::read::{mentions, unread};
    use crate::testkit::{ANN, BOB, CID, ROOM, World, command};

    const ALL: PersonId = PersonId::SYSTEM;

    /// Applies an action by Ann that mentions `people`, and returns its seq.
    fn run_mentioning(world: &mut World, request_number: u64, action: Action, people: &[PersonId]) -> u64 {
        let command = command(request_number, ANN, action, &Content::text("hey"));
        match world.apply(vec![Command { level: 2, mentioned: people.to_vec(), ..command }])[0] {
            Outcome::Committed { seq, .. } => seq,
            Outcome::Refused(refusal) => panic!("{refusal}"),
        }
    }

    const SEND: Action = Action::SendMessage { room: ROOM };

    /// Returns the seqs of a user's mentions: the unread ones, and all of them (newest first).
    fn seen(world: &World, person: PersonId) -> (Vec<u64>, Vec<u64>) {
        let Ok(counts) = unread(&world.rows, person, &[ROOM]);
        let Ok(listed) = mentions(&world.rows, person, None, 1_000);
        let counted = counts.into_iter().flat_map(|of| of.mentions).collect();
        (counted, listed.items.iter().map(|mention| mention.entry.seq).collect())
    }

    #[test]
    fn mention_is_counted_until_read_and_stays_listed() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(run_mentioning(&mut world, 501, SEND, &[BOB, CID, ANN]), 3);
        assert_eq!(run_mentioning(&mut world, 502, SEND, &[ALL]), 4);
        assert_eq!(run_mentioning(&mut world, 503, SEND, &[ALL, BOB]), 5);
        world.reload();
        assert_eq!(seen(&world, BOB), (vec![3, 4, 5], vec![5, 4, 3]));
        assert_eq!(seen(&world, ANN), (vec![], vec![]), "self-mentions are ignored");
        assert_eq!(world.act(BOB, Action::MarkRead { room: ROOM, seq: 4 }), Ok(4));
        assert_eq!(seen(&world, BOB), (vec![5], vec![5, 4, 3]));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }), Ok(6));
        assert_eq!(seen(&world, CID), (vec![], vec![]), "the messages predate Cid's membership");
    }

    // Promise counts-are-right.
    #[test]
    fn edit_replaces_mentions_and_redaction_clears_them() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }), Ok(3));
        assert_eq!(run_mentioning(&mut world, 501, SEND, &[BOB]), 4);
        assert_eq!(world.act(BOB, Action::MarkRead { room: ROOM, seq: 4 }), Ok(4));
        assert_eq!(world.act(CID, Action::MarkRead { room: ROOM, seq: 4 }), Ok(4));
        let edit = Action::EditMessage { room: ROOM, target: 4 };
        assert_eq!(run_mentioning(&mut world, 502, edit, &[BOB, CID]), 5);
        assert_eq!((seen(&world, BOB), seen(&world, CID)), ((vec![], vec![4]), (vec![4], vec![4])));
        assert_eq!(run_mentioning(&mut world, 503, edit, &[CID]), 6);
        assert_eq!((seen(&world, BOB).1, seen(&world, CID).1), (vec![], vec![4]));
        assert_eq!(run_mentioning(&mut world, 504, edit, &[ALL]), 7);
        assert_eq!(seen(&world, BOB), (vec![4], vec![4]));
        assert_eq!(world.act(ANN, Action::RedactMessage { room: ROOM, target: 4 }), Ok(8));
        assert_eq!((seen(&world, BOB), seen(&world, CID)), ((vec![], vec![]), (vec![], vec![])));
        world.reload();
    }

    #[test]
    fn removed_member_gets_no_mentions() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(run_mentioning(&mut world, 501, SEND, &[BOB]), 3);
        assert_eq!(world.act(ANN, Action::Remove { room: ROOM, person: BOB }), Ok(4));
        assert_eq!(run_mentioning(&mut world, 502, SEND, &[BOB, ALL]), 5);
        assert_eq!(seen(&world, BOB), (vec![], vec![]));
        assert_eq!(world.act(ANN, Action::Invite { room: ROOM, person: BOB, role: Role::Member }), Ok(6));
        assert_eq!(seen(&world, BOB), (vec![], vec![3]), "mentions made during the absence stay hidden");
    }

    #[test]
    fn only_the_newest_mentions_are_kept_beyond_the_limit() {
        let mut world = World::with_bob(Role::Member);
        for number in 0..MAX_MENTIONS_KEPT as u64 + 5 {
            run_mentioning(&mut world, 501 + number, SEND, &[BOB]);
        }
        let (counted, listed) = seen(&world, BOB);
        assert_eq!((counted.len(), listed.len(), listed.last()), (MAX_MENTIONS_KEPT, MAX_MENTIONS_KEPT, Some(&8)));
    }

    #[test]
    fn retry_is_deduplicated_although_mentioned_group_changed() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(run_mentioning(&mut world, 501, SEND, &[BOB]), 3);
        assert_eq!(run_mentioning(&mut world, 501, SEND, &[BOB, CID]), 3);
    }
}
