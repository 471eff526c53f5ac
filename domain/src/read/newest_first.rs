//! Pages of a person's lists that span the rooms of a shard, and are ordered by time.

use std::cmp::Reverse;

use crate::base::ids::{PersonId, RoomId};
use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use crate::lookup::listing::{Listing, ids_after};
use crate::store::rows::{Rows, Table};

/// Rooms of one person in a shard that are looked at.
const ROOMS: usize = 10_000;

/// The page of at most `limit` items before a time and room, over the rooms that `table` has for the person.
///
/// `of_room` gives a room's candidates, each with a time that is unique there. `load` makes the item of one that is on
/// the page and says its bytes, or passes it over.
pub(super) fn page<R: Rows, C, T>(
    rows: &R,
    (table, person): (Table, PersonId),
    (before, limit): (Option<(i64, RoomId)>, usize),
    mut of_room: impl FnMut(RoomId) -> Result<Vec<(i64, C)>, R::Error>,
    mut load: impl FnMut(RoomId, C) -> Result<Option<(T, usize)>, R::Error>,
) -> Result<Listing<T>, R::Error> {
    let (limit, mut newest) = (limit.clamp(1, MAX_PAGE), Vec::new());
    for room in ids_after(rows, table, person.as_bytes(), None, ROOMS)?.items.into_iter().map(RoomId::from_bytes) {
        let found = of_room(room)?.into_iter().map(|(time_us, candidate)| ((time_us, room), candidate));
        newest.extend(found.filter(|(position, _)| before.is_none_or(|before| *position < before)));
        newest.sort_by_key(|(position, _)| Reverse(*position));
        // One more than a page tells that there is another.
        newest.truncate(limit + 1);
    }
    let (mut listing, mut bytes) = (Listing { items: Vec::new(), more: newest.len() > limit }, 0);
    for ((_, room), candidate) in newest.into_iter().take(limit) {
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
