//! Unread counts: the messages that other users wrote and that are neither redacted nor imported.
//!
//! Each entry stores the number of messages in its room so far, so the difference to the head costs two reads. Author
//! and redaction are stored only in the entries themselves, so a bounded number of them is scanned.
//!
//! No archived page is fetched, because its `Page` row has an outline of its entries.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use super::mentions;
use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::limits::MAX_PAGE;
use crate::lookup::listing::Listing;
use crate::lookup::{events, mark, pages};
use crate::model::member::Member;
use crate::model::room::Room;
use crate::model::row::{Row, SeqRow};
use crate::store::keys;
use crate::store::merged::Local;
use crate::store::page_outline::{AuthorTag, Counted};
use crate::store::rows::{Rows, Table};

/// The maximum number of entries that are scanned per room. Beyond them, the user's own and redacted messages count as
/// unread too, which does not matter at such a count.
const MAX_SCANNED_PER_ROOM: usize = 1_000;
/// With more unread entries than this that are not counted as messages, it pays to look for imported history to skip.
const MAX_UNCOUNTED: u64 = 64;
/// The maximum number of entries that are scanned for one response, over all rooms.
const MAX_SCANNED_TOTAL: usize = 10_000;
/// A room with at most this many unread entries is scanned even if other rooms have used up the response's budget. An
/// error would be obvious in so small a count.
const ALWAYS_SCANNED: u64 = 4;
/// The maximum number of bytes that are scanned for one response, over all rooms.
const MAX_SCANNED_BYTES: usize = 4 << 20;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Unread {
    pub room: RoomId,
    /// The read mark, or 0 if there is none.
    pub read: u64,
    /// The room's newest seq.
    pub head: u64,
    /// The number of visible messages above the read mark, excluding the user's own and redacted ones.
    pub messages: u64,
    /// How many of the scanned `messages` are replies that are shown only in their threads.
    pub thread_messages: u64,
    /// The seqs of the unread messages that mention the user, ascending.
    pub mentions: Vec<u64>,
    /// The seqs of the other unread replies in the user's threads, ascending.
    pub replies: Vec<u64>,
    /// The seq from which the user has marked the room as unread, or 0 if they have not.
    pub marked: u64,
}

/// The entries and bytes that may still be scanned for one response.
pub struct UnreadBudget {
    entries: usize,
    bytes: usize,
}

impl Default for UnreadBudget {
    fn default() -> Self {
        Self { entries: MAX_SCANNED_TOTAL, bytes: MAX_SCANNED_BYTES }
    }
}

/// Returns a user's unread counts in `rooms`, omitting rooms that they have hidden or are not a member of.
pub fn unread<R: Rows>(rows: &R, person: PersonId, rooms: &[RoomId]) -> Result<Vec<Unread>, R::Error> {
    let mut counts = Vec::with_capacity(rooms.len().min(MAX_PAGE));
    let mut budget = UnreadBudget::default();
    for &id in rooms {
        if let (Some(room), Some(member)) = (super::room(rows, id)?, super::member(rows, id, person)?) {
            counts.extend(count(rows, (person, id), (&room, &member), mark::of(rows, person, id)?, &mut budget)?);
        }
    }
    Ok(counts)
}

/// Returns a user's unread counts in up to `limit` of their rooms above `after`.
pub fn unread_all<R: Rows>(
    rows: &R,
    person: PersonId,
    after: Option<RoomId>,
    limit: usize,
) -> Result<Listing<Unread>, R::Error> {
    let after = after.as_ref().map(RoomId::as_bytes);
    let ids = super::ids_after(rows, Table::PersonRoom, person.as_bytes(), after, limit.clamp(1, MAX_PAGE))?;
    let rooms: Vec<_> = ids.items.into_iter().map(RoomId::from_bytes).collect();
    Ok(Listing { items: unread(rows, person, &rooms)?, more: ids.more })
}

/// Counts what is above the read mark `read`.
pub(super) fn count<R: Rows>(
    rows: &R,
    (person, id): (PersonId, RoomId),
    (room, member): (&Room, &Member),
    read: u64,
    budget: &mut UnreadBudget,
) -> Result<Option<Unread>, R::Error> {
    let Some(interval) = member.intervals.last().filter(|i| i.to.is_none() && !member.hidden) else {
        return Ok(None);
    };
    let after = read.max(interval.from - 1);
    let base = match after {
        0 => 0,
        seq if seq >= room.head => room.messages,
        seq => messages_through(rows, id, seq)?,
    };
    let marked = SeqRow::stored(Table::UnreadMark, rows.get(Table::UnreadMark, &keys::person_room(person, id))?);
    // Rows are read one by one: a message and a mark above it may have been committed since the room's row was read.
    let mut counts = Unread {
        room: id,
        read,
        head: room.head,
        messages: room.messages.saturating_sub(base),
        thread_messages: 0,
        mentions: Vec::new(),
        replies: mentions::replies_in_room(rows, person, id, member, true)?.iter().map(|reply| reply.seq).collect(),
        marked: marked.map_or(0, |row| row.seq),
    };
    if counts.messages > 0 {
        for (entries, messages) in split_at_import(rows, id, (after, room.head), (base, counts.messages))? {
            let seen = scan(rows, person, id, entries, messages, budget)?;
            counts.messages -= seen.excluded;
            counts.thread_messages += seen.replies;
        }
    }
    if after < room.head {
        let mentions = mentions::in_room(rows, person, id, member)?;
        counts.mentions = mentions::unread_among(rows, (person, id), &mentions, after)?;
    }
    Ok(Some(counts))
}

/// An inclusive range of seqs, and the number of messages in it.
type Part = ((u64, u64), u64);

/// Splits the entries above `after` at the end of the imported history, so that this does not use up the scan's budget.
/// `base` messages are at or below `after`, and `messages` are above it.
fn split_at_import<R: Rows>(
    rows: &R,
    room: RoomId,
    (after, head): (u64, u64),
    (base, messages): (u64, u64),
) -> Result<[Part; 2], R::Error> {
    let mut split = (after, 0);
    if head.saturating_sub(after) > messages + MAX_UNCOUNTED
        && let Some(imported) =
            super::imported::room(rows, room)?.filter(|it| (after + 1..=head).contains(&it.last_seq))
    {
        let last = messages_through(rows, room, imported.last_seq)?;
        split = (imported.last_seq, last.saturating_sub(base).min(messages));
    }
    Ok([((after + 1, split.0), split.1), ((split.0 + 1, head), messages - split.1)])
}

/// Returns the number of messages up to a seq. It may have no entry, because a restore has lost it.
fn messages_through<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<u64, R::Error> {
    let local = Local(rows);
    if let Some(row) = super::event(&local, room, seq)? {
        return Ok(row.messages);
    }
    if let Some((page, outline)) = pages::next_outline(rows, room, seq)?.filter(|(page, _)| page.first <= seq) {
        let messages = (page.first..=seq).zip(outline).filter(|(_, entry)| entry.is_message());
        return Ok(page.messages_before + messages.count() as u64);
    }
    let mut messages = pages::before(rows, room, seq)?.map_or(0, |page| page.messages_before + page.messages);
    events::visit(&local, room, (1, seq), true, &mut |_, row| {
        messages = messages.max(row.messages);
        false
    })?;
    Ok(messages)
}

#[derive(Default)]
struct ScanCounts {
    /// The number of messages that do not count as unread: the user's own, and redacted ones.
    excluded: u64,
    /// The number of unread replies that are shown only in their threads.
    replies: u64,
}

/// Scans the seq range `entries` until it has found `messages` messages or used up the budget.
fn scan<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    entries: (u64, u64),
    messages: u64,
    budget: &mut UnreadBudget,
) -> Result<ScanCounts, R::Error> {
    let is_short = entries.1 < entries.0 + ALWAYS_SCANNED;
    let budget = if is_short { &mut UnreadBudget::default() } else { budget };
    let mut left = MAX_SCANNED_PER_ROOM.min(budget.entries);
    if messages == 0 || left == 0 || budget.bytes == 0 {
        return Ok(ScanCounts::default());
    }
    let (mut found, mut seen) = (0, ScanCounts::default());
    visit(rows, person, room, entries, &mut |entry, bytes| {
        left -= 1;
        budget.entries -= 1;
        budget.bytes = budget.bytes.saturating_sub(bytes);
        found += u64::from(entry.is_message());
        match entry {
            Counted::NoMessage { .. } => {}
            Counted::Hidden => seen.excluded += 1,
            Counted::Shown { is_only_in_thread, .. } => seen.replies += u64::from(is_only_in_thread),
        }
        found < messages && left > 0 && budget.bytes > 0
    })?;
    Ok(seen)
}

/// Visits how the entries in `from..=to` count for a user, whose own messages count like hidden ones. `visit` also gets
/// the number of bytes that were read for the entry.
fn visit<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    (mut from, to): (u64, u64),
    visit: &mut dyn FnMut(Counted, usize) -> bool,
) -> Result<(), R::Error> {
    let own_tag = LazyCell::new(|| AuthorTag::of(person));
    while from <= to {
        let page = pages::next_outline(rows, room, from)?.filter(|(page, _)| page.first <= to);
        let (last_local, mut continues) = (page.as_ref().map_or(to, |(page, _)| page.first - 1), true);
        events::visit(&Local(rows), room, (from, last_local), false, &mut |_, row| {
            let entry = match counted(&row) {
                Counted::Shown { .. } if row.actor == person => Counted::Hidden,
                entry => entry,
            };
            continues = visit(entry, row.max_encoded_len());
            continues
        })?;
        let Some((page, outline)) = page.filter(|_| continues) else { break };
        for (_, entry) in (page.first..=to).zip(outline).filter(|(seq, _)| *seq >= from) {
            let is_own = matches!(entry, Counted::Shown { author: Some(author), .. } if author == *own_tag);
            if !visit(if is_own { Counted::Hidden } else { entry }, 0) {
                return Ok(());
            }
        }
        from = page.id.last + 1;
    }
    Ok(())
}

/// Returns how an entry counts for everyone but its author.
fn counted(row: &EventRow) -> Counted {
    if !row.kind.is_message() || row.is_imported() {
        return Counted::NoMessage { is_hidden: row.state.is_hidden() };
    }
    if row.state.is_hidden() {
        return Counted::Hidden;
    }
    let is_only_in_thread = row.kind == Kind::Reply && super::labels::content(row).also_in_room.is_none();
    Counted::Shown { author: None, is_only_in_thread }
}

/// Returns the outline of a room's entries that are about to be archived.
pub(crate) fn outline<R: Rows>(rows: &R, room: RoomId, entries: &[(u64, EventRow)]) -> Result<Vec<Counted>, R::Error> {
    let mut marks = BTreeMap::new();
    let outline = entries.iter().map(|(seq, row)| {
        let mut entry = counted(row);
        if let Counted::Shown { author, .. } = &mut entry {
            let (mark, tag) = match marks.entry(row.actor) {
                Entry::Occupied(known) => *known.get(),
                Entry::Vacant(new) => *new.insert((mark::of(rows, row.actor, room)?, AuthorTag::of(row.actor))),
            };
            *author = (mark < *seq).then_some(tag);
        }
        Ok(entry)
    });
    outline.collect()
}

#[cfg(test)]
mod tests {

    use bytes::Bytes;

    use super::*;
    use crate::model::content::Content;
    use crate::model::room::Role;
    use crate::proposal::command::Action;
    use crate::store::rows::MemRows;
    use crate::testkit::{ANN, BOB, ROOM, World};

    /// Simulates a torn read: the room's row is from an older state than all other rows.
    struct TornRows {
        room: MemRows,
        others: MemRows,
    }

    impl Rows for TornRows {
        type Error = !;

        fn get(&self, table: Table, key: &[u8]) -> Result<Option<Bytes>, !> {
            if table == Table::Room { self.room.get(table, key) } else { self.others.get(table, key) }
        }

        fn scan(
            &self,
            table: Table,
            from: &[u8],
            to: &[u8],
            reverse: bool,
            visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
        ) -> Result<(), !> {
            self.others.scan(table, from, to, reverse, visit)
        }
    }

    // Promise counts-are-right: Unread counts exclude the user's own and redacted messages, and their cost is bounded.
    #[test]
    fn own_and_redacted_messages_are_not_unread() {
        let mut world = World::with_bob(Role::Member);
        for (author, text) in [(ANN, "oops"), (BOB, "what?"), (ANN, "sorry"), (BOB, "never mind"), (ANN, "update")] {
            world.say(author, text).unwrap();
        }
        assert_eq!(world.act(ANN, Action::RedactMessage { room: ROOM, target: 3 }), Ok(8));
        assert_eq!(world.run(ANN, Action::EditMessage { room: ROOM, target: 5 }, &Content::text("Sorry.")), Ok(9));
        let messages = |world: &World, person| {
            let Ok(counts) = unread(&world.rows, person, &[ROOM]);
            counts[0].messages
        };
        assert_eq!((messages(&world, ANN), messages(&world, BOB)), (2, 2));
        assert_eq!(world.act(BOB, Action::MarkRead { room: ROOM, seq: 5 }), Ok(5));
        assert_eq!((messages(&world, ANN), messages(&world, BOB)), (2, 1));
    }

    // Promise counts-are-right.
    #[test]
    fn messages_beyond_the_scan_limit_all_count_as_unread() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.act(BOB, Action::MarkRead { room: ROOM, seq: 2 }), Ok(2));
        let others = MAX_SCANNED_PER_ROOM / 2;
        for number in 0..MAX_SCANNED_PER_ROOM + 10 {
            world.say(if number < others { ANN } else { BOB }, "x").unwrap();
        }
        let Ok(counts) = unread(&world.rows, BOB, &[ROOM]);
        assert_eq!(counts[0].messages, others as u64 + 10);
        // The last room is counted after the response's budget is used up.
        let rooms = [ROOM; MAX_SCANNED_TOTAL / MAX_SCANNED_PER_ROOM + 1];
        let Ok(counts) = unread(&world.rows, BOB, &rooms);
        assert_eq!(counts.last().unwrap().messages, MAX_SCANNED_PER_ROOM as u64 + 10);
    }

    // Promise counts-are-right.
    #[test]
    fn own_message_is_not_unread_after_other_rooms_used_up_the_budget() {
        let mut world = World::with_bob(Role::Member);
        world.say(BOB, "x").unwrap();
        let seen = scan(&world.rows, BOB, ROOM, (3, 3), 1, &mut UnreadBudget { entries: 0, bytes: 0 });
        assert_eq!(seen.map(|seen| seen.excluded), Ok(1));
    }

    #[test]
    fn read_mark_ahead_of_a_stale_room_row_leaves_nothing_unread() {
        let mut world = World::with_bob(Role::Member);
        assert_eq!(world.say(ANN, "x"), Ok(3));
        let room = world.rows.clone();
        assert_eq!(world.say(ANN, "y"), Ok(4));
        assert_eq!(world.act(BOB, Action::MarkRead { room: ROOM, seq: 4 }), Ok(4));
        let Ok(counts) = unread(&TornRows { room, others: world.rows }, BOB, &[ROOM]);
        assert_eq!((counts[0].read, counts[0].head, counts[0].messages), (4, 3, 0));
    }
}
