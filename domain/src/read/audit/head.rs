//! Finds the newest entry of a room that the scopes cover.

use super::{Views, in_scope};
use crate::base::ids::RoomId;
use crate::lookup::events;
use crate::meta::compliance::audit::ResolvedExtent;
use crate::model::visible_ranges::VisibleRanges;
use crate::read::imported;
use crate::store::rows::Rows;

/// The maximum number of entries that one search among imported entries visits. Their original times are in no order,
/// and disappear with erasure, so they cannot be searched by bisection.
pub(super) const MAX_SEARCHED_ENTRIES: usize = 100_000;

/// Returns the newest seq that a room had recorded at `at_us`, by binary search: entry times increase with seqs.
pub(super) fn head_at<R: Rows>(rows: &R, room: RoomId, head: u64, at_us: i64) -> Result<u64, R::Error> {
    if at_us == i64::MAX {
        return Ok(head);
    }
    let (mut low, mut high) = (0, head);
    while low < high {
        let middle = low + (high - low).div_ceil(2);
        // If `middle` was lost in a restore, the next existing entry decides.
        let mut early = false;
        events::visit(rows, room, (middle, head), false, &mut |_, row| {
            early = row.time_us <= at_us;
            false
        })?;
        (low, high) = if early { (middle, high) } else { (low, middle - 1) };
    }
    Ok(low)
}

/// Returns the newest seq up to `last` that the view's users could see, if any.
fn last_seen(sights: &[VisibleRanges], last: u64) -> Option<u64> {
    let seen = sights.iter().flat_map(VisibleRanges::intervals).filter(|seen| seen.from <= last);
    seen.map(|seen| seen.to.map_or(last, |to| to.min(last))).max()
}

/// Returns the newest seq up to `head` that the view covers, judging by entry times.
fn newest<R: Rows>(
    rows: &R,
    room: RoomId,
    head: u64,
    (sights, extent): &(Vec<VisibleRanges>, ResolvedExtent),
) -> Result<Option<u64>, R::Error> {
    let last = match extent.until_us {
        i64::MAX => head,
        until_us => head_at(rows, room, head, until_us - 1)?,
    };
    let Some(seq) = last_seen(sights, last) else { return Ok(None) };
    let in_time =
        extent.from_us == 0 || events::event(rows, room, seq)?.is_some_and(|row| extent.has_time(row.time_us));
    Ok(in_time.then_some(seq))
}

/// Returns the newest seq that any of the views covers as of `at_us`, and the number of entries that had to be searched
/// one by one. `recorded` is the room's [`head_at`] that time.
///
/// A search that reaches `MAX_SEARCHED_ENTRIES` returns the seq where it stopped. That is too high, which hides nothing
/// from the auditor, and every entry is still checked when it is read.
pub(super) fn newest_of<R: Rows>(
    rows: &R,
    room: RoomId,
    (recorded, at_us): (u64, i64),
    views: &Views,
) -> Result<(Option<u64>, usize), R::Error> {
    let mut latest = None;
    for view in views {
        latest = latest.max(newest(rows, room, recorded, view)?);
    }
    let imported_seq = imported::room(rows, room)?.map_or(0, |state| state.last_seq);
    if imported_seq == 0 || latest > Some(imported_seq) {
        return Ok((latest, 0));
    }
    let Some(last) = views.iter().filter_map(|(sights, _)| last_seen(sights, imported_seq)).max() else {
        return Ok((None, 0));
    };
    let from_us = views.iter().map(|(_, extent)| extent.from_us).min().unwrap_or_default();
    let (mut found, mut searched) = (None, 0);
    events::visit(rows, room, (1, last), true, &mut |seq, row| {
        searched += 1;
        let is_covered = row.original_time_us() <= at_us && in_scope(views, seq, &row);
        found = (is_covered || searched == MAX_SEARCHED_ENTRIES).then_some(seq);
        // No entry was written after it was recorded.
        found.is_none() && row.time_us >= from_us
    })?;
    Ok((found, searched))
}
