//! Reads a room's entries for the feed to routers, without filtering by who may see them.

use super::history::hide_edits_of_redacted;
use crate::base::ids::RoomId;
use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use crate::lookup::events;
use crate::model::entry::Entry;
use crate::store::rows::Rows;

/// Returns the room's newest seq, or `None` if the room is not in this shard.
pub fn room_head<R: Rows>(rows: &R, room: RoomId) -> Result<Option<u64>, R::Error> {
    Ok(super::room(rows, room)?.map(|room| room.head))
}

/// Returns the room's oldest entries above `after`, without holes. Stops after `limit` entries (at most 1,000), or
/// after the entry that reaches `limit_bytes` of content (at most 1 MiB).
pub fn feed<R: Rows>(
    rows: &R,
    room: RoomId,
    after: u64,
    limit: usize,
    limit_bytes: usize,
) -> Result<Vec<Entry>, R::Error> {
    let mut left = limit.clamp(1, MAX_PAGE);
    let mut bytes_left = limit_bytes.clamp(1, MAX_PAGE_BYTES) as i64;
    let mut entries = Vec::new();
    events::visit(rows, room, (after.saturating_add(1), u64::MAX), false, &mut |seq, row| {
        let entry = row.entry(seq, false);
        bytes_left -= entry.content.len() as i64;
        left -= 1;
        entries.push(entry);
        left > 0 && bytes_left > 0
    })?;
    hide_edits_of_redacted(rows, room, &mut entries)?;
    Ok(entries)
}
