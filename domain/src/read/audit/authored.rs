//! Lists what one user wrote in a period, as far as an auditor's scopes cover it.

use super::head::head_at;
use super::{MAX_VISITED_ROWS, ScopedReader, views};
use crate::audit_log::event::EventRow;
use crate::base::ids::{PersonId, RoomId};
use crate::base::kind::Kind;
use crate::limits::MAX_PAGE;
use crate::lookup::listing::ids_after;
use crate::lookup::{entry_index, events};
use crate::meta::compliance::audit::ResolvedExtent;
use crate::read::imported;
use crate::store::rows::{Rows, Table};

/// How many visited rows a room counts as, for its lookups.
const ROWS_PER_ROOM: usize = 20;

/// A user, and a period in microseconds UTC whose end is excluded.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Authored {
    pub person: PersonId,
    pub from_us: i64,
    pub until_us: i64,
}

/// A room, and a seq in it.
pub type Place = (RoomId, u64);

impl Authored {
    fn includes(&self, row: &EventRow) -> bool {
        let has_text = row.kind.is_erasable() && row.kind != Kind::LinkPreview;
        has_text && row.actor == self.person && (self.from_us..self.until_us).contains(&row.original_time_us())
    }
}

/// Returns up to `limit` entries that follow `after`, and the place at which the next page continues. An edit or a
/// deletion is listed only if its message is not, because a message is exported with all its versions.
pub fn authored<R: Rows>(
    rows: &R,
    extents: &[ResolvedExtent],
    wanted: Authored,
    after: Option<Place>,
    limit: usize,
) -> Result<(Vec<Place>, Option<Place>), R::Error> {
    let (mut found, mut visited, limit) = (Vec::new(), 0, limit.clamp(1, MAX_PAGE));
    let mut next = if after.is_some() { after } else { next_room(rows, wanted.person, None)? };
    while let Some((room, last_seq)) = next.filter(|_| found.len() < limit && visited < MAX_VISITED_ROWS) {
        visited += ROWS_PER_ROOM;
        let (views, mut candidates, mut stopped) = (views(rows, room, extents)?, Vec::new(), None);
        if let Some(state) = crate::read::room(rows, room)?.filter(|_| !views.is_empty()) {
            // Imported entries are not ordered by their original times.
            let is_ordered = imported::room(rows, room)?.is_none();
            let earlier =
                if is_ordered { head_at(rows, room, state.head, wanted.from_us.saturating_sub(1))? } else { 0 };
            entry_index::visit_user(
                rows,
                room,
                wanted.person,
                last_seq.max(earlier).saturating_add(1),
                &mut |seq, row| {
                    if is_ordered && row.time_us >= wanted.until_us {
                        return false;
                    }
                    visited += 1;
                    candidates.extend(wanted.includes(&row).then_some((seq, row)));
                    stopped =
                        (found.len() + candidates.len() >= limit || visited >= MAX_VISITED_ROWS).then_some((room, seq));
                    stopped.is_none()
                },
            )?;
        }
        let reader = ScopedReader { rows, room, views: &views, at_us: i64::MAX, as_written: true };
        for (seq, row) in candidates {
            let is_version = match row.target.filter(|_| matches!(row.kind, Kind::Edit | Kind::Redaction)) {
                Some(target) => events::event(rows, room, target)?
                    .is_some_and(|it| wanted.includes(&it) && reader.covers(target, &it)),
                None => false,
            };
            found.extend((!is_version && reader.show(seq, &row)?.is_ok()).then_some((room, seq)));
        }
        next = if stopped.is_some() { stopped } else { next_room(rows, wanted.person, Some(room))? };
    }
    Ok((found, next))
}

/// Returns the start of the next room in which the user may have written.
fn next_room<R: Rows>(rows: &R, person: PersonId, after: Option<RoomId>) -> Result<Option<Place>, R::Error> {
    let room = match entry_index::is_entry_index_complete(rows)? {
        true => entry_index::next_room(rows, person, after)?,
        false => ids_after(rows, Table::Room, &[], after.as_ref().map(RoomId::as_bytes), 1)?
            .items
            .pop()
            .map(RoomId::from_bytes),
    };
    Ok(room.map(|room| (room, 0)))
}
