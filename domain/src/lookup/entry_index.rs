//! Finds some of a room's entries without reading the others. Until the index is complete, these functions visit all
//! entries in the range, so callers must still check each one.

use super::events::{self, Visit};
use crate::audit_log::selector::{self, PROGRESS, SPAN, Selector};
use crate::base::ids::{PersonId, RoomId};
use crate::store::keys;
use crate::store::rows::{Rows, Table};

const KEYS_PER_SCAN: usize = 64;

pub fn is_entry_index_complete<R: Rows>(rows: &R) -> Result<bool, R::Error> {
    Ok(rows.get(Table::EntryIndex, PROGRESS)?.is_some_and(|left| left.is_empty()))
}

/// Returns up to `limit` of the numbers in `from..=to` that are listed under a prefix.
pub(crate) fn numbers<R: Rows>(
    rows: &R,
    prefix: &[u8],
    (from, to): (u64, u64),
    backwards: bool,
    limit: usize,
) -> Result<Vec<u64>, R::Error> {
    let mut found = Vec::new();
    if from <= to {
        let (low, high) = (selector::key(prefix, from), keys::after(&selector::key(prefix, to)));
        rows.scan(Table::EntryIndex, &low, &high, backwards, &mut |key, _| {
            found.push(keys::last_seq(key));
            found.len() < limit
        })?;
    }
    Ok(found)
}

/// Like [`events::visit`], for the entries that `selector` lists by their seq in `room`.
pub(crate) fn visit<R: Rows>(
    rows: &R,
    room: RoomId,
    selector: Selector,
    mut range: (u64, u64),
    backwards: bool,
    visit: &mut Visit<'_>,
) -> Result<(), R::Error> {
    if !is_entry_index_complete(rows)? {
        return events::visit(rows, room, range, backwards, visit);
    }
    loop {
        let seqs = numbers(rows, &selector.encode(), range, backwards, KEYS_PER_SCAN)?;
        for &seq in &seqs {
            if events::event(rows, room, seq)?.is_some_and(|row| !visit(seq, row)) {
                return Ok(());
            }
        }
        let Some(last) = seqs.get(KEYS_PER_SCAN - 1) else { return Ok(()) };
        range = if backwards { (range.0, last - 1) } else { (last + 1, range.1) };
    }
}

/// Visits the entries from the seq `from` onwards, except the spans in which none names `user`.
pub(crate) fn visit_user<R: Rows>(
    rows: &R,
    room: RoomId,
    user: PersonId,
    mut from: u64,
    visit: &mut Visit<'_>,
) -> Result<(), R::Error> {
    if !is_entry_index_complete(rows)? {
        return events::visit(rows, room, (from, u64::MAX), false, visit);
    }
    let (prefix, mut continues) = (selector::spans(user, Some(room)), true);
    while continues && let Some(span) = numbers(rows, &prefix, (from / SPAN, u64::MAX), false, 1)?.pop() {
        let end = (span + 1) * SPAN;
        events::visit(rows, room, (from.max(span * SPAN), end - 1), false, &mut |seq, row| {
            continues = visit(seq, row);
            continues
        })?;
        from = end;
    }
    Ok(())
}

/// Returns the next room above `after` in which an entry names `user`. The index must be complete.
pub(crate) fn next_room<R: Rows>(rows: &R, user: PersonId, after: Option<RoomId>) -> Result<Option<RoomId>, R::Error> {
    let (prefix, mut next) = (selector::spans(user, None), None);
    let from = if after.is_some() { keys::end_of(&selector::spans(user, after)) } else { prefix.clone() };
    rows.scan(Table::EntryIndex, &from, &keys::end_of(&prefix), false, &mut |key, _| {
        next = key[prefix.len()..].first_chunk().copied().map(RoomId::from_bytes);
        false
    })?;
    Ok(next)
}
