//! Reads pages of a room's history as a user may see it. A page's entries and gaps together cover all of its seqs.

use std::collections::HashMap;

use bytes::Bytes;

use super::link_preview;
use super::reactions::{self, Reactions};
use super::threads::{self, ThreadView};
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::base::refusal::Refusal;
use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use crate::lookup::{events, pages};
use crate::model::entry::{Entry, Gap, GapReason};
use crate::model::member::Member;
use crate::model::visible_ranges::VisibleRanges;
use crate::rules::authorize::non_member_refusal;
use crate::store::pages::{Object, Page as ArchivedPage, PageKind};
use crate::store::rows::Rows;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HistoryRequest {
    /// Only entries above this seq are returned.
    pub after: u64,
    /// Selects the newest entries below this seq. If 0, selects the oldest entries above `after`.
    pub before: u64,
    /// The maximum number of entries, capped at 1,000.
    pub limit: usize,
    /// The page ends with the entry that reaches this many bytes of content. Capped at 1 MiB.
    pub limit_bytes: usize,
    /// Requests an empty page at the room's head, ignoring `after`.
    pub from_now: bool,
}

/// A page of history. In an empty page, `from` is 0 and `to` is the request's `after`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Page {
    /// The entries, by ascending seq.
    pub entries: Vec<Entry>,
    /// The ranges that the user may not see, by ascending seq.
    pub gaps: Vec<Gap>,
    /// The reactions to the page's messages, by ascending seq. Messages without reactions are omitted.
    pub reactions: Vec<Reactions>,
    /// The threads that the page's messages started, by ascending seq.
    pub threads: Vec<ThreadView>,
    /// The first seq that the page covers.
    pub from: u64,
    pub to: u64,
    /// The newest seq that the user may know of.
    pub head: u64,
    /// Whether the user's view ends at `to`. Nothing later is shown unless they become a member again.
    pub ended: bool,
    /// The parts of the room that the user may see, for filtering later live events.
    pub sight: VisibleRanges,
}

pub fn history<R: Rows>(
    rows: &R,
    person: PersonId,
    room_id: RoomId,
    request: &HistoryRequest,
) -> Result<Result<Page, Refusal>, R::Error> {
    let Some(room) = super::room(rows, room_id)? else {
        return Ok(Err(Refusal::RoomUnknown));
    };
    let Some(member) = super::member(rows, room_id, person)?.filter(Member::was_admitted) else {
        return Ok(Err(non_member_refusal(&room, None)));
    };
    let head = member.visible_head(room.head);
    let mut page = Page { head, sight: VisibleRanges::from(&member), ..Page::default() };
    if request.from_now {
        page.to = head;
    } else {
        let backwards = request.before > 0;
        let hi = if backwards { head.min(request.before - 1) } else { head };
        let mut spans = spans(&member, request.after.saturating_add(1), hi);
        page.to = request.after;
        if backwards {
            spans.reverse();
        }
        fill(rows, room_id, request, backwards, &spans, &mut page)?;
        hide_edits_of_redacted(rows, room_id, &mut page.entries)?;
        link_preview::add_to_page(rows, room_id, &page.sight, &mut page.entries)?;
        page.reactions = reactions::of_page(rows, (person, &page.sight), room_id, &page.entries)?;
        page.threads = threads::of_page(rows, person, room_id, &page.sight, &page.entries)?;
    }
    page.ended = !member.is_current() && page.to >= head;
    Ok(Ok(page))
}

/// Returns the archived pages with the entries that [`history`] reads first, so that they can be fetched together.
pub fn archived_pages<R: Rows>(
    rows: &R,
    person: PersonId,
    id: RoomId,
    request: &HistoryRequest,
) -> Result<Vec<(ArchivedPage, Object)>, R::Error> {
    let (first, count) = (request.after.saturating_add(1), request.limit.clamp(1, MAX_PAGE) as u64);
    let mut found = Vec::new();
    if request.from_now || pages::next(rows, PageKind::Room(id), first)?.is_none() {
        return Ok(found);
    }
    let (Some(room), Some(member)) = (super::room(rows, id)?, super::member(rows, id, person)?) else {
        return Ok(found);
    };
    let head = member.visible_head(room.head);
    let (from, to) = match request.before.checked_sub(1).map(|last| last.min(head)) {
        Some(last) => (first.max(last.saturating_sub(count - 1)), last),
        None => (first, head.min(first.saturating_add(count - 1))),
    };
    for Span { mut from, to, .. } in spans(&member, from, to).into_iter().filter(|span| span.shown) {
        while from <= to
            && let Some(page) = pages::next(rows, PageKind::Room(id), from)?.filter(|page| page.first <= to)
        {
            found.extend(pages::object(rows, page.object)?.map(|object| (page, object)));
            from = page.id.last + 1;
        }
    }
    if request.before > 0 {
        found.reverse();
    }
    Ok(found)
}

/// A range of seqs that are either all visible or all hidden.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Span {
    from: u64,
    to: u64,
    shown: bool,
}

/// Splits `lo..=hi` into the member's visible and hidden ranges, in ascending order.
fn spans(member: &Member, lo: u64, hi: u64) -> Vec<Span> {
    let mut found = Vec::new();
    let mut next = lo;
    for interval in &member.intervals {
        let (from, to) = (interval.from.max(next), interval.to.unwrap_or(hi).min(hi));
        if from > to {
            continue;
        }
        if from > next {
            found.push(Span { from: next, to: from - 1, shown: false });
        }
        found.push(Span { from, to, shown: true });
        next = to + 1;
    }
    if next <= hi {
        found.push(Span { from: next, to: hi, shown: false });
    }
    found
}

/// Fills the page range by range until a limit is reached, and sets its `from` and `to`.
fn fill<R: Rows>(
    rows: &R,
    room: RoomId,
    request: &HistoryRequest,
    backwards: bool,
    spans: &[Span],
    page: &mut Page,
) -> Result<(), R::Error> {
    let mut left = request.limit.clamp(1, MAX_PAGE);
    let mut bytes_left = request.limit_bytes.clamp(1, MAX_PAGE_BYTES) as i64;
    let mut covered: Option<(u64, u64)> = None;
    for span in spans {
        if left == 0 || bytes_left <= 0 {
            break;
        }
        let mut reached = (span.from, span.to);
        if span.shown {
            // The next expected seq. Any seqs that are skipped were lost in a restore.
            let mut next = if backwards { span.to } else { span.from };
            events::visit(rows, room, (span.from, span.to), backwards, &mut |seq, row| {
                left -= 1;
                assert!(backwards || seq == next || row.kind == Kind::RoomRestored, "only a restore leaves seqs out");
                page.gaps.extend(lost(if backwards { (seq + 1, next) } else { (next, seq - 1) }));
                next = if backwards { seq - 1 } else { seq + 1 };
                let shown = page.sight.show(row.entry(seq, false));
                match shown.and_then(|entry| row.state.gap().map_or(Ok(entry), Err)) {
                    Ok(entry) => {
                        bytes_left -= entry.content.len() as i64;
                        page.entries.push(entry);
                    }
                    Err(reason) => page.gaps.push(Gap { from: seq, to: seq, reason }),
                }
                left > 0 && bytes_left > 0
            })?;
            if left > 0 && bytes_left > 0 {
                page.gaps.extend(lost(if backwards { (span.from, next) } else { (next, span.to) }));
            } else {
                reached = if backwards { (next + 1, span.to) } else { (span.from, next - 1) };
            }
        } else {
            page.gaps.push(Gap { from: span.from, to: span.to, reason: GapReason::BeforeMembership });
        }
        covered = Some(match covered {
            None => reached,
            Some((from, to)) => (from.min(reached.0), to.max(reached.1)),
        });
    }
    if let Some((from, to)) = covered {
        (page.from, page.to) = (from, to);
    }
    if backwards {
        page.entries.reverse();
        page.gaps.reverse();
    }
    Ok(())
}

/// Returns the gap for seqs that a restore skipped, or `None` if the range is empty.
fn lost((from, to): (u64, u64)) -> Option<Gap> {
    (from <= to).then_some(Gap { from, to, reason: GapReason::Lost })
}

/// Clears the content of edits and link previews whose message is hidden, since their rows do not store that.
pub(super) fn hide_edits_of_redacted<R: Rows>(rows: &R, room: RoomId, entries: &mut [Entry]) -> Result<(), R::Error> {
    let mut redacted = HashMap::new();
    for entry in entries.iter_mut().filter(|e| e.kind.is_part_of_target()) {
        let target = entry.target.expect("an edit or preview has a target");
        let hidden = match redacted.get(&target) {
            Some(hidden) => *hidden,
            None => {
                let hidden = pages::is_hidden(rows, room, target)?;
                redacted.insert(target, hidden);
                hidden
            }
        };
        if hidden {
            entry.content = Bytes::new();
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::member::Interval;
    use crate::model::room::Role;

    fn split(intervals: &[(u64, Option<u64>)], lo: u64, hi: u64) -> Vec<(u64, u64, bool)> {
        let intervals = intervals.iter().map(|(from, to)| Interval { from: *from, to: *to }).collect();
        let member = Member { intervals, ..Member::new(Role::Member, 1, 1) };
        spans(&member, lo, hi).iter().map(|s| (s.from, s.to, s.shown)).collect()
    }

    #[test]
    fn spans_cover_the_whole_requested_range() {
        assert_eq!(split(&[(1, None)], 1, 9), [(1, 9, true)]);
        assert_eq!(
            split(&[(4, Some(6)), (9, None)], 1, 12),
            [(1, 3, false), (4, 6, true), (7, 8, false), (9, 12, true)]
        );
        assert_eq!(split(&[(4, Some(6)), (9, None)], 5, 8), [(5, 6, true), (7, 8, false)]);
        assert_eq!(split(&[(4, None)], 1, 2), [(1, 2, false)]);
        assert_eq!(split(&[(4, None)], 8, 7), []);
    }
}
