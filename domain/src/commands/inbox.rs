//! Brings a reply before those whose thread it is: who began it, and who has written there.

use super::mention::is_inside;
use super::{Allowed, Done};
use crate::base::ids::PersonId;
use crate::level::INBOX;
use crate::limits::{MAX_MENTIONS_KEPT, MAX_PARTICIPANTS};
use crate::model::mentions::{InboxReply, decode_people, encode_people};
use crate::model::row::Row;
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
    let reply = InboxReply { seq, root, time_us: stage.warm.head.last_us, is_read: false };
    // Who answers has read what came before.
    change(stage, room, author, |all| read_up_to(all, root, seq))?;
    let mut people = participants(stage, room, root)?;
    if people.is_empty() {
        people.extend(stage.event(room, root)?.map(|row| row.actor));
    }
    for &person in &people {
        if person != author && is_inside(stage, room, person)? {
            change(stage, room, person, |all| all.push(reply))?;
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
        change(stage, room, person, |all| all.retain(|reply| reply.seq != seq))?;
    }
    Ok(())
}

/// Marks replies as read. That is never undone, so a request that comes again needs no memory of the first time.
pub(super) fn mark_read(
    stage: &mut Stage<'_>,
    allowed: &Allowed<'_>,
    room: RoomAt,
    root: u64,
    seq: u64,
) -> Result<Done, ReadFailed> {
    change(stage, room, allowed.command.actor, |all| read_up_to(all, root, seq))?;
    Ok(Done::Already(allowed.committed(seq, false)))
}

/// `root`: the thread, or 0 for all.
fn read_up_to(all: &mut [InboxReply], root: u64, seq: u64) {
    for reply in all {
        reply.is_read |= reply.seq <= seq && (root == 0 || reply.root == root);
    }
}

/// Changes the replies that a person has in a room, and keeps the newest.
fn change(
    stage: &mut Stage<'_>,
    room: RoomAt,
    person: PersonId,
    work: impl FnOnce(&mut Vec<InboxReply>),
) -> Result<(), ReadFailed> {
    let key = keys::person_room(person, room.id());
    let before: Vec<InboxReply> = Row::stored(Table::Replied, stage.get(Table::Replied, &key)?).unwrap_or_default();
    let mut all = before.clone();
    work(&mut all);
    all.drain(..all.len().saturating_sub(MAX_MENTIONS_KEPT));
    if all != before {
        stage.put(Table::Replied, &key, (!all.is_empty()).then(|| all.encode()));
    }
    Ok(())
}

/// Who began the thread, and then who has written there, the latest last.
fn participants(stage: &Stage<'_>, room: RoomAt, root: u64) -> Result<Vec<PersonId>, ReadFailed> {
    let row = stage.get(Table::Participants, &keys::event(room.id(), root))?;
    Ok(row.map(|row| expect_intact(decode_people(&row), Table::Participants)).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::read::{inbox, mentions, unread};
    use crate::testkit::{ANN, BOB, CID, ROOM, World};
    use crate::{Action, Content, Role};

    fn replies(world: &World, person: PersonId) -> Vec<u64> {
        inbox(&world.rows, person, None, 9, true).unwrap().items.iter().map(|reply| reply.entry.seq).collect()
    }

    #[test]
    fn a_reply_reaches_who_began_the_thread_and_who_wrote_there_until_it_is_redacted() {
        let mut world = World::with_bob(Role::Member);
        world.act(ANN, Action::Invite { room: ROOM, person: CID, role: Role::Member }).unwrap();
        let target = world.say(ANN, "when?").unwrap();
        for author in [BOB, CID] {
            world.run_at(3, author, Action::Reply { room: ROOM, target }, &Content::text("now")).unwrap();
        }
        assert_eq!([ANN, BOB, CID].map(|person| replies(&world, person)), [vec![6, 5], vec![6], vec![]]);
        assert_eq!(mentions(&world.rows, ANN, None, 9).unwrap().items, []);
        world.act_third(ANN, Action::MarkRead { room: ROOM, seq: 6 }).unwrap();
        world.act_third(ANN, Action::MarkRepliesRead { room: ROOM, root: target, seq: 5 }).unwrap();
        world.act_third(ANN, Action::MarkRepliesRead { room: ROOM, root: 3, seq: 6 }).unwrap();
        world.act_third(ANN, Action::MarkUnread { room: ROOM, seq: 4 }).unwrap();
        let counts = unread(&world.rows, ANN, &[ROOM]).unwrap().remove(0);
        assert_eq!((counts.replies, counts.read, counts.marked), (vec![6], 6, 4));
        world.act_third(CID, Action::RedactMessage { room: ROOM, target: 6 }).unwrap();
        assert_eq!([ANN, BOB].map(|person| replies(&world, person)), [vec![5], vec![]]);
    }
}
