//! A user's saved messages and their reminders.
//!
//! A row of [`Table::Saved`] is a `u8` version followed by each message in the order of saving: its seq as a varint,
//! and its three times as `i64`.

use super::{current, newest_first};
use crate::base::ids::{PersonId, RoomId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::{MAX_PAGE, MAX_SAVED};
use crate::lookup::listing::Listing;
use crate::model::entry::Entry;
use crate::model::member::Member;
use crate::model::visible_ranges::VisibleRanges;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

const VERSION: u8 = 1;

/// The stored form of a saved message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Bookmark {
    pub seq: u64,
    /// When the message was saved, in microseconds UTC. Unique among a user's bookmarks in one room.
    pub saved_us: i64,
    /// When to remind the user, in microseconds UTC, or 0 for never.
    pub remind_us: i64,
    /// The earliest time at which a worker may send the reminder: `remind_us` at first, the end of the claim while a
    /// worker has claimed it, and 0 once it is sent.
    pub send_us: i64,
}

pub(crate) fn encode(bookmarks: &[Bookmark]) -> Vec<u8> {
    let mut out = vec![VERSION];
    for bookmark in bookmarks {
        out.put_varint(bookmark.seq);
        out.put_i64(bookmark.saved_us);
        out.put_i64(bookmark.remind_us);
        out.put_i64(bookmark.send_us);
    }
    out
}

pub(crate) fn decode(bytes: &[u8]) -> Result<Vec<Bookmark>, CodecError> {
    let mut r = Reader::new(bytes, "saved messages row");
    r.version(VERSION)?;
    r.items(MAX_SAVED, |r| {
        Ok(Bookmark { seq: r.varint()?, saved_us: r.i64()?, remind_us: r.i64()?, send_us: r.i64()? })
    })
}

/// A saved message as its user sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SavedMessage {
    pub room: RoomId,
    pub bookmark: Bookmark,
    /// The message with its latest edit applied, if the user is a member of the room and may see it.
    pub entry: Option<Entry>,
}

/// Returns up to `limit` saved messages of a user in this shard, newest first, starting after the cursor `before`.
pub fn saved<R: Rows>(
    rows: &R,
    person: PersonId,
    before: Option<(i64, RoomId)>,
    limit: usize,
) -> Result<Listing<SavedMessage>, R::Error> {
    let of_room = |room| {
        let row = rows.get(Table::Saved, &keys::person_room(person, room))?;
        let all = row.map(|row| expect_intact(decode(&row), Table::Saved)).unwrap_or_default();
        Ok(all.into_iter().map(|bookmark| (bookmark.saved_us, bookmark)).collect())
    };
    let sources = newest_first::Sources::single(&[Table::Saved]);
    newest_first::page(rows, (sources, person), (before, limit), of_room, |room, bookmark: Bookmark| {
        let entry = match super::member(rows, room, person)?.filter(Member::is_current) {
            Some(member) => current::message(rows, room, &VisibleRanges::from(&member), bookmark.seq)?,
            None => None,
        };
        let bytes = entry.as_ref().map_or(0, |entry| entry.content.len());
        Ok(Some((SavedMessage { room, bookmark, entry }, bytes)))
    })
}

/// A reminder that a worker has yet to send.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Reminder {
    pub person: PersonId,
    pub room: RoomId,
    pub seq: u64,
    /// The time that the user chose, in microseconds UTC.
    pub remind_us: i64,
}

/// Returns a bookmark's key in [`Table::Reminder`], whose rows hold `remind_us` in big-endian form.
pub(crate) fn reminder_key(person: PersonId, room: RoomId, bookmark: &Bookmark) -> Vec<u8> {
    [&bookmark.send_us.to_be_bytes()[..], &keys::person_room(person, room), &bookmark.seq.to_be_bytes()].concat()
}

pub(super) fn reminder(key: &[u8], row: &[u8]) -> Option<Reminder> {
    let (person, rest) = key.get(8..)?.split_first_chunk()?;
    Some(Reminder {
        person: PersonId::from_bytes(*person),
        room: RoomId::from_bytes(*rest.first_chunk()?),
        seq: keys::last_seq(key),
        remind_us: i64::from_be_bytes(*row.first_chunk()?),
    })
}

/// Returns at most one page of the reminders that a worker may send at `now_us`, oldest first.
pub fn due_reminders<R: Rows>(rows: &R, now_us: i64) -> Result<Vec<Reminder>, R::Error> {
    let mut due = Vec::new();
    rows.scan(Table::Reminder, &[], &keys::end_of(&now_us.max(0).to_be_bytes()), false, &mut |key, row| {
        due.extend(reminder(key, row));
        due.len() < MAX_PAGE
    })?;
    Ok(due)
}
