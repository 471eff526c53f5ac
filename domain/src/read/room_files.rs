//! The messages of a room that have files.

use super::{Scan, current};
use crate::audit_log::selector::Selector;
use crate::base::ids::{PersonId, RoomId};
use crate::base::refusal::Refusal;
use crate::limits::MAX_PAGE_BYTES;
use crate::lookup::entry_index;

use crate::model::content::Content;
use crate::model::entry::Entry;
use crate::model::visible_ranges::VisibleRanges;
use crate::store::rows::Rows;

/// The maximum number of bytes of entries that one read visits, about 10,000 short messages.
const MAX_VISITED_BYTES: usize = 4 << 20;

/// Returns up to `limit` of the newest messages with files below `before` that a member may see, with edits applied.
pub fn with_files<R: Rows>(
    rows: &R,
    person: PersonId,
    room: RoomId,
    before: Option<u64>,
    limit: usize,
) -> Result<Result<Scan<Entry, u64>, Refusal>, R::Error> {
    let (state, member) = match super::require_member(rows, room, person)? {
        Ok(found) => found,
        Err(refusal) => return Ok(Err(refusal)),
    };
    let first = member.intervals.first().map_or(1, |seen| seen.from);
    let last = before.map_or(state.head, |before| before.saturating_sub(1).min(state.head));
    let (mut page, mut found, mut visited) = (Scan::default(), Vec::new(), 0);
    if first > last {
        return Ok(Ok(page));
    }
    entry_index::visit(rows, room, Selector::AttachmentsIn(room), (first, last), true, &mut |seq, row| {
        visited += row.max_encoded_len();
        let has_files = || Content::decode(&row.entry(seq, false).content).is_ok_and(|content| content.files.is_some());
        found.extend((member.sees(seq) && has_files()).then_some(seq));
        page.next = (found.len() >= limit || visited >= MAX_VISITED_BYTES).then_some(seq);
        page.next.is_none()
    })?;
    let (sight, mut bytes) = (VisibleRanges::from(&member), 0);
    for seq in found {
        let Some(entry) = current::readable(rows, room, &sight, seq)? else { continue };
        bytes += entry.content.len();
        page.items.push(entry);
        if bytes >= MAX_PAGE_BYTES {
            page.next = Some(seq);
            break;
        }
    }
    Ok(Ok(page))
}
