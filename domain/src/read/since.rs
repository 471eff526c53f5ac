//! Visits the later entries that a person may see. A person who sees everything since a message can be given the stored
//! totals; for all others they are computed from these entries.

use crate::audit_log::event::EventRow;
use crate::base::ids::RoomId;
use crate::limits::MAX_PAGE;
use crate::lookup::events;
use crate::model::sight::Sight;
use crate::store::rows::Rows;

/// Entries that one look visits: it ends in milliseconds, however long the room is. What came later is not told then,
/// which is never too much.
const VISITED: usize = 4 * MAX_PAGE;

/// Visits the entries from a seq on that a person sees, ascending, until `visit` says false.
pub(super) fn visit<R: Rows>(
    rows: &R,
    room: RoomId,
    sight: &Sight,
    from: u64,
    visit: &mut dyn FnMut(u64, EventRow) -> bool,
) -> Result<(), R::Error> {
    let (mut left, mut go_on) = (VISITED, true);
    for stretch in sight.intervals() {
        let (first, last) = (stretch.from.max(from), stretch.to.unwrap_or(u64::MAX));
        if first > last || !go_on {
            continue;
        }
        events::visit(rows, room, (first, last), false, &mut |seq, row| {
            left -= 1;
            let told = row.target.filter(|_| row.kind.tells_of_target());
            go_on = (sight.withholds(seq, told).is_some() || visit(seq, row)) && left > 0;
            go_on
        })?;
    }
    Ok(())
}
