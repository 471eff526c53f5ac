//! Pages of a user's lists that span the rooms of a shard, and are ordered by time.
//!
//! The time index selects the rooms to read. It also has rows that yield nothing for the user, such as room-wide
//! mentions in other rooms. If those are about as many as the user's rooms, the page reads all of these rooms instead.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::base::ids::{PersonId, RoomId};
use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use crate::lookup::listing::{Listing, ids_after};
use crate::model::time_index::{self, Position, is_time_index_complete};
use crate::store::keys;
use crate::store::rows::{Rows, Table};

/// The maximum number of a user's rooms in a shard that are read without the index.
const MAX_ROOMS: usize = 10_000;
/// Up to this number of rooms are read directly, which saves the scans of the index.
const FEW_ROOMS: usize = 4;
/// Index rows per scan: enough for a typical page.
const SCAN_ROWS: usize = 32;

/// Where the items of a list are found.
#[derive(Clone, Copy)]
pub(super) struct Sources {
    /// The table that has a row, keyed by user and room, for each room that can contribute.
    pub(super) rooms: Table,
    /// The tables whose items are indexed under the user.
    pub(super) personal: &'static [Table],
    /// The tables whose items are indexed once for all members of a room.
    pub(super) room_wide: &'static [Table],
    /// Whether items have exactly their indexed times. Otherwise, they may be older.
    pub(super) exact_times: bool,
}

impl Sources {
    /// A list that is stored in a single table.
    pub(super) const fn single(table: &'static [Table; 1]) -> Self {
        Self { rooms: table[0], personal: table, room_wide: &[], exact_times: true }
    }
}

/// The page of at most `limit` items before a time and room.
///
/// `of_room` returns a room's candidates, each with a time that is unique there. `load` turns a candidate into an item
/// and its size in bytes, or skips it.
pub(super) fn page<R: Rows, C, T>(
    rows: &R,
    (sources, user): (Sources, PersonId),
    (before, limit): (Option<Position>, usize),
    of_room: impl FnMut(RoomId) -> Result<Vec<(i64, C)>, R::Error>,
    mut load: impl FnMut(RoomId, C) -> Result<Option<(T, usize)>, R::Error>,
) -> Result<Listing<T>, R::Error> {
    let limit = limit.clamp(1, MAX_PAGE);
    // One extra candidate shows whether another page follows.
    let newest = newest(rows, (sources, user), (before, limit + 1), of_room)?;
    let (mut listing, mut bytes) = (Listing { items: Vec::new(), more: newest.len() > limit }, 0);
    for ((_, room), candidate) in newest.into_iter().rev().take(limit) {
        if bytes >= MAX_PAGE_BYTES {
            listing.more = true;
            break;
        }
        if let Some((item, size)) = load(room, candidate)? {
            bytes += size;
            listing.items.push(item);
        }
    }
    Ok(listing)
}

/// The newest `count` candidates before a position. No room is read twice.
fn newest<R: Rows, C>(
    rows: &R,
    (sources, user): (Sources, PersonId),
    (before, count): (Option<Position>, usize),
    mut of_room: impl FnMut(RoomId) -> Result<Vec<(i64, C)>, R::Error>,
) -> Result<BTreeMap<Position, C>, R::Error> {
    let mut add_room = |newest: &mut BTreeMap<Position, C>, room| {
        let found = of_room(room)?.into_iter().map(|(time_us, candidate)| ((time_us, room), candidate));
        newest.extend(found.filter(|(position, _)| before.is_none_or(|before| *position < before)));
        while newest.len() > count {
            newest.pop_first();
        }
        Ok(())
    };
    let list_more = |rooms: &mut Listing<[u8; 16]>, total: usize| {
        let missing = total.min(MAX_ROOMS) - rooms.items.len();
        let next = ids_after(rows, sources.rooms, user.as_bytes(), rooms.items.last(), missing)?;
        rooms.items.extend(next.items);
        rooms.more = next.more && total < MAX_ROOMS;
        Ok(())
    };
    let (mut newest, mut visited, mut misses) = (BTreeMap::new(), BTreeSet::new(), 0);
    let mut rooms = ids_after(rows, sources.rooms, user.as_bytes(), None, FEW_ROOMS)?;
    if rooms.more && !is_time_index_complete(rows)? {
        list_more(&mut rooms, MAX_ROOMS)?;
    }
    let mut cursors = if rooms.more { cursors(sources, user, before) } else { Vec::new() };
    while rooms.more {
        let oldest = newest.keys().next().copied().filter(|_| newest.len() == count);
        let next = next_position(rows, &mut cursors)?.filter(|position| Some(*position) > oldest);
        let Some(position @ (_, room)) = next else { return Ok(newest) };
        if visited.insert(room) && rows.get(sources.rooms, &keys::person_room(user, room))?.is_some() {
            add_room(&mut newest, room)?;
        }
        misses += usize::from(!newest.contains_key(&position));
        if misses > rooms.items.len() {
            list_more(&mut rooms, 2 * misses)?;
        }
    }
    for room in rooms.items.into_iter().map(RoomId::from_bytes).filter(|room| !visited.contains(room)) {
        add_room(&mut newest, room)?;
    }
    Ok(newest)
}

/// Reads the index rows of one source table and user, newest first.
struct Cursor {
    prefix: Vec<u8>,
    /// The exclusive end of the next scan, if any rows may remain.
    end: Option<Vec<u8>>,
    buffer: VecDeque<Position>,
}

fn cursors(sources: Sources, user: PersonId, before: Option<Position>) -> Vec<Cursor> {
    let cursor = |source: &Table, owner| {
        let prefix = time_index::prefix(*source, owner);
        let end = match before {
            Some(before) if sources.exact_times => time_index::key(*source, owner, before).to_vec(),
            _ => keys::end_of(&prefix),
        };
        Cursor { prefix, end: Some(end), buffer: VecDeque::new() }
    };
    let personal = sources.personal.iter().map(|source| cursor(source, user));
    personal.chain(sources.room_wide.iter().map(|source| cursor(source, PersonId::SYSTEM))).collect()
}

/// Takes the newest position from any of the cursors.
fn next_position<R: Rows>(rows: &R, cursors: &mut [Cursor]) -> Result<Option<Position>, R::Error> {
    for Cursor { prefix, end, buffer } in cursors.iter_mut().filter(|cursor| cursor.buffer.is_empty()) {
        let Some(to) = end.take() else { continue };
        rows.scan(Table::TimeIndex, prefix, &to, true, &mut |key, _| {
            buffer.extend(time_index::position(key));
            *end = (buffer.len() == SCAN_ROWS).then(|| key.to_vec());
            end.is_none()
        })?;
    }
    let newest = cursors.iter_mut().max_by_key(|cursor| cursor.buffer.front().copied());
    Ok(newest.and_then(|cursor| cursor.buffer.pop_front()))
}
