//! Visits the entries after a message that a user may see. A user who sees everything since the message can be given
//! stored totals. For all others, totals are computed from these entries.

use crate::audit_log::event::EventRow;
use crate::base::ids::RoomId;
use crate::limits::MAX_PAGE;
use crate::lookup::events;
use crate::model::visible_ranges::VisibleRanges;
use crate::store::rows::Rows;

/// The maximum number of entries that one scan visits, which keeps it to milliseconds in any room. Later entries are
/// ignored, so the result may be incomplete but never reveals too much.
const MAX_VISITED_ENTRIES: usize = 4 * MAX_PAGE;

/// Visits the entries that `sight` covers, ascending from the seq `from`, until `visit` returns `false`.
pub(super) fn visit<R: Rows>(
    rows: &R,
    room: RoomId,
    sight: &VisibleRanges,
    from: u64,
    visit: &mut dyn FnMut(u64, EventRow) -> bool,
) -> Result<(), R::Error> {
    let (mut left, mut keep_going) = (MAX_VISITED_ENTRIES, true);
    for interval in sight.intervals() {
        let (first, last) = (interval.from.max(from), interval.to.unwrap_or(u64::MAX));
        if first > last || !keep_going {
            continue;
        }
        events::visit(rows, room, (first, last), false, &mut |seq, row| {
            left -= 1;
            let target = row.target.filter(|_| row.kind.reveals_target());
            keep_going = (sight.withholds(seq, target).is_some() || visit(seq, row)) && left > 0;
            keep_going
        })?;
    }
    Ok(())
}
