//! Brings a reply before those whose thread it is: who began it, and who has written there.

use super::mention::{is_inside, list};
use crate::base::ids::PersonId;
use crate::level::INBOX;
use crate::limits::MAX_PARTICIPANTS;
use crate::model::mentions::{Mention, decode_people, encode_people};
use crate::proposal::command::Command;
use crate::stage::{RoomAt, Stage};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Table, expect_intact};

/// Notes the reply that was just added.
pub(super) fn tell(stage: &mut Stage<'_>, command: &Command, room: RoomAt, root: u64) -> Result<(), ReadFailed> {
    if command.level < INBOX {
        return Ok(());
    }
    let (seq, author) = (stage.room_mut(room).head, command.actor);
    let reply = Mention { message: seq, by: seq, time_us: stage.warm.head.last_us, author };
    let mut people = participants(stage, room, root)?;
    if people.is_empty() {
        people.extend(stage.event(room, root)?.map(|row| row.actor));
    }
    for &person in &people {
        if person != author && is_inside(stage, room, person)? {
            list(stage, Table::Replied, room, person, |all| all.push(reply))?;
        }
    }
    if people.first() != Some(&author) {
        people.retain(|person| *person != author);
        people.push(author);
    }
    if people.len() > 1 + MAX_PARTICIPANTS {
        people.remove(1);
    }
    stage.put(Table::Participants, &keys::event(room.id(), root), Some(encode_people(&people)));
    Ok(())
}

/// A reply is redacted, and waits for nobody any more.
pub(super) fn redact(stage: &mut Stage<'_>, room: RoomAt, root: u64, seq: u64) -> Result<(), ReadFailed> {
    for person in participants(stage, room, root)? {
        list(stage, Table::Replied, room, person, |all| all.retain(|reply| reply.message != seq))?;
    }
    Ok(())
}

/// Who began the thread, and then who has written there, the latest last.
fn participants(stage: &Stage<'_>, room: RoomAt, root: u64) -> Result<Vec<PersonId>, ReadFailed> {
    let row = stage.get(Table::Participants, &keys::event(room.id(), root))?;
    Ok(row.map(|row| expect_intact(decode_people(&row), Table::Participants)).unwrap_or_default())
}
