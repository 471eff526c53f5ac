//! Finds the users who joined a room after an entry and could read it.

use super::{MAX_VISITED_ROWS, in_scope, views};
use crate::audit_log::selector::Selector;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::lookup::entry_index;

use crate::meta::compliance::audit::ResolvedExtent;
use crate::model::room::Role;
use crate::store::rows::Rows;

/// A user who joined a room and could read its earlier entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LaterReader {
    pub person: PersonId,
    pub role: Role,
    /// The entry by which they joined.
    pub joined_seq: u64,
    /// The time of joining, in microseconds UTC.
    pub joined_us: i64,
    /// They could read all entries from this seq up to the one in question.
    pub reads_from_seq: u64,
}

/// Scans a bounded number of entries above `after` for in-scope joins by users who can read entry `seq`. Also returns
/// the next `after`, if there may be more.
pub fn later_readers<R: Rows>(
    rows: &R,
    room: RoomId,
    extents: &[ResolvedExtent],
    seq: u64,
    after: u64,
) -> Result<(Vec<LaterReader>, Option<u64>), R::Error> {
    let head = crate::read::room(rows, room)?.map_or(0, |state| state.head);
    if after >= head {
        return Ok((Vec::new(), None));
    }
    let views = views(rows, room, extents)?;
    let (mut joins, mut left, mut next) = (Vec::new(), MAX_VISITED_ROWS, None);
    entry_index::visit(rows, room, Selector::Membership(room), (after + 1, head), false, &mut |at, row| {
        if matches!(row.kind, Kind::Joined | Kind::Invited) && in_scope(&views, at, &row) {
            joins.push((
                at,
                row.person.unwrap_or(row.actor),
                row.role.unwrap_or(Role::Member),
                row.time_us,
                row.target,
            ));
        }
        left -= 1;
        next = (left == 0).then_some(at);
        left > 0
    })?;
    let mut found = Vec::new();
    for (joined_seq, person, role, joined_us, last_seq) in joins {
        let Some(member) = crate::read::member(rows, room, person)? else { continue };
        // An import can show a member the history up to `last_seq` only.
        let end = last_seq.filter(|last| seq <= *last).unwrap_or(joined_seq);
        let seen = member.intervals.iter().find(|seen| seen.from <= seq && seen.to.is_none_or(|to| end <= to));
        found.extend(seen.map(|seen| LaterReader { person, role, joined_seq, joined_us, reads_from_seq: seen.from }));
    }
    Ok((found, next))
}
