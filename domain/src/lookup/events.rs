//! Reads the stored entries of a room, block by block.

use bytes::Bytes;

use crate::audit_log::event::EventRow;
use crate::audit_log::event_block::{EventBlock, decode_events};
use crate::base::ids::RoomId;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// Called with each seq and entry. Returning `false` stops the scan.
pub(crate) type Visit<'a> = dyn FnMut(u64, EventRow) -> bool + 'a;

/// Visits the existing entries in `from..=to`, in ascending order, or descending if `backwards`.
pub(crate) fn visit<R: Rows>(
    rows: &R,
    room: RoomId,
    (from, to): (u64, u64),
    backwards: bool,
    visit: &mut Visit<'_>,
) -> Result<(), R::Error> {
    if from > to {
        return Ok(());
    }
    let end = match backwards {
        // A block's key is its last seq, so the block that contains `to` may have a later key.
        true => last_of(rows, room, to)?.unwrap_or(to),
        false => u64::MAX,
    };
    let (low, high) = (keys::event(room, from), keys::after(&keys::event(room, end)));
    rows.scan(Table::Event, &low, &high, backwards, &mut |key, value| {
        let last = keys::last_seq(key);
        let block = expect_intact(decode_events(last, &Bytes::copy_from_slice(value)), Table::Event);
        let mut wanted = block.into_iter().filter(|(seq, _)| (from..=to).contains(seq));
        let mut visit_entry = |(seq, row)| visit(seq, row);
        match backwards {
            true => wanted.rev().all(&mut visit_entry),
            false => wanted.all(&mut visit_entry) && last < to,
        }
    })
}

/// Returns the entries of the stored block that contains `seq`, in ascending order. Empty if there is no such block.
pub(crate) fn block_entries<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<Vec<(u64, EventRow)>, R::Error> {
    let mut found = Vec::new();
    let (from, to) = (keys::event(room, seq), keys::after(&keys::event(room, u64::MAX)));
    rows.scan(Table::Event, &from, &to, false, &mut |key, value| {
        found = expect_intact(decode_events(keys::last_seq(key), &Bytes::copy_from_slice(value)), Table::Event);
        false
    })?;
    Ok(found)
}

pub(crate) fn block<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<Option<EventBlock>, R::Error> {
    let mut found = None;
    let (from, to) = (keys::event(room, seq), keys::after(&keys::event(room, u64::MAX)));
    rows.scan(Table::Event, &from, &to, false, &mut |key, value| {
        found = Some(expect_intact(EventBlock::decode(keys::last_seq(key), value), Table::Event));
        false
    })?;
    Ok(found.filter(|block| block.contains(seq)))
}

pub(crate) fn event<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<Option<EventRow>, R::Error> {
    Ok(block(rows, room, seq)?.map(|block| expect_intact(block.get(seq), Table::Event)))
}

/// Like [`event`], for an entry that usually ends its block. Looking up that block by its key is cheaper than a scan.
pub(crate) fn last_in_block<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<Option<EventRow>, R::Error> {
    let Some(value) = rows.get(Table::Event, &keys::event(room, seq))? else { return event(rows, room, seq) };
    Ok(Some(expect_intact(EventBlock::decode(seq, &value).and_then(|block| block.get(seq)), Table::Event)))
}

fn last_of<R: Rows>(rows: &R, room: RoomId, seq: u64) -> Result<Option<u64>, R::Error> {
    Ok(block(rows, room, seq)?.map(|block| block.last()))
}
