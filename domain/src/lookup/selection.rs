//! Reads the entries of a shard's audit log that a worker has selected, in index order.

use std::collections::BTreeMap;

use super::record::{RecordEntry, load, locations, record, record_size};
use super::{entry_index, events, leaf, pages};
use crate::audit_log::event::EventRow;
use crate::audit_log::record_block::Recorded;
use crate::audit_log::selector::Selector;
use crate::base::ids::{RoomId, ShardId};
use crate::limits::MAX_PAGE;
use crate::model::room::Visibility;
use crate::store::rows::Rows;

/// The maximum number of one room's entries that one page visits.
const MAX_VISITED_ENTRIES: usize = 4 * MAX_PAGE;

/// Like [`record`], but may omit the entries that no selector covers. Without selectors, it omits none. The next page
/// starts after this page's last entry, which need not be a selected one.
pub fn selected<R: Rows>(
    rows: &R,
    shard: ShardId,
    selectors: &[Selector],
    from: u64,
    limit_bytes: usize,
) -> Result<Vec<RecordEntry>, R::Error> {
    match places(rows, shard, selectors, from)? {
        Some(places) => load(rows, shard, places, limit_bytes),
        None => record(rows, shard, from, MAX_PAGE, limit_bytes),
    }
}

/// Returns the locations of the next selected entries, or `None` if the next entries are all needed.
pub(super) fn places<R: Rows>(
    rows: &R,
    shard: ShardId,
    selectors: &[Selector],
    from: u64,
) -> Result<Option<Vec<Recorded>>, R::Error> {
    let mut page = Page { rows, from, end: record_size(rows)?, found: BTreeMap::new() };
    for selector in selectors {
        match *selector {
            Selector::Kind(kind) if kind.is_frequent() => page.end = from,
            Selector::Since(time_us) => {
                let is_earlier =
                    |index| Ok(leaf::leaf(rows, shard, index)?.is_some_and(|leaf| leaf.header.time_us < time_us));
                page.end = partition_point(from, page.end, is_earlier)?;
            }
            _ => {}
        }
    }
    let is_short = page.end.saturating_sub(from) <= selectors.len() as u64;
    if selectors.is_empty() || is_short || !entry_index::is_entry_index_complete(rows)? {
        return Ok(None);
    }
    selectors.iter().try_for_each(|selector| page.add(*selector))?;
    page.found.entry(page.end - 1).or_default();
    let mut places = Vec::new();
    for (index, place) in page.found.into_iter().take_while(|(index, _)| *index < page.end) {
        match place {
            Some(place) => places.push(place),
            None => places.extend(locations(rows, index, 1)?),
        }
    }
    Ok(Some(places))
}

/// Returns the first number in `low..high` that is not before the one that is searched for, or `high`.
fn partition_point<E>(mut low: u64, mut high: u64, is_before: impl Fn(u64) -> Result<bool, E>) -> Result<u64, E> {
    // The first number is the most common result.
    let mut middle = low;
    while low < high {
        if is_before(middle)? {
            low = middle + 1
        } else {
            high = middle
        }
        middle = low.midpoint(high);
    }
    Ok(low)
}

/// The selected entries in `from..end`. A search that stops early lowers `end`, so that none is missed.
struct Page<'a, R> {
    rows: &'a R,
    from: u64,
    end: u64,
    /// The entries by index, with their locations if those are known.
    found: BTreeMap<u64, Option<Recorded>>,
}

impl<R: Rows> Page<'_, R> {
    fn insert(&mut self, index: u64, place: Option<Recorded>) {
        self.found.insert(index, place);
        if self.found.len() >= MAX_PAGE
            && let Some((last, _)) = self.found.pop_last()
        {
            self.end = self.end.min(last);
        }
    }

    fn add(&mut self, selector: Selector) -> Result<(), R::Error> {
        match selector {
            Selector::Since(_) => return Ok(()),
            Selector::Membership(room) | Selector::Changes(room, _) | Selector::AttachmentsIn(room) => {
                return self.add_room(room, selector);
            }
            Selector::Room(room) => self.add_room(room, selector)?,
            Selector::User(user) => {
                let mut after = None;
                while let Some(room) = entry_index::next_room(self.rows, user, after)? {
                    let created_as = events::event(self.rows, room, 1)?.and_then(|first| first.visibility);
                    let is_direct = matches!(created_as, Some(Visibility::Direct | Visibility::Group));
                    self.add_room(room, if is_direct { Selector::Room(room) } else { selector })?;
                    after = Some(room);
                }
            }
            Selector::Kind(_) | Selector::Attachments | Selector::File(_) => {}
        }
        for index in entry_index::numbers(self.rows, &selector.encode(), (self.from, self.end - 1), false, MAX_PAGE)? {
            self.insert(index, None);
        }
        Ok(())
    }

    fn add_room(&mut self, room: RoomId, selector: Selector) -> Result<(), R::Error> {
        let Some(first) = self.first_seq(room)? else { return Ok(()) };
        let (rows, mut visited) = (self.rows, 0);
        let visit = &mut |seq, row: EventRow| {
            visited += 1;
            if visited > MAX_VISITED_ENTRIES {
                self.end = self.end.min(row.index);
            }
            let is_other = matches!(selector, Selector::User(user) if row.actor != user && row.person != Some(user));
            if row.index < self.end && !is_other {
                self.insert(row.index, Some(Recorded::InRoom { room, seq }));
            }
            row.index < self.end
        };
        match selector {
            Selector::Room(_) => events::visit(rows, room, (first, u64::MAX), false, visit),
            Selector::User(user) => entry_index::visit_user(rows, room, user, first, visit),
            _ => entry_index::visit(rows, room, selector, (first, u64::MAX), false, visit),
        }
    }

    /// Returns the seq at which the room's entries from the index `from` begin, if it has any.
    fn first_seq(&self, room: RoomId) -> Result<Option<u64>, R::Error> {
        // A restore can leave seqs without entries, so this takes the nearest entry.
        let nearest = |from: u64, backwards| {
            let mut found = None;
            let visited = events::visit(self.rows, room, (from, u64::MAX), backwards, &mut |seq, row| {
                found = (row.index >= self.from).then_some(seq);
                false
            });
            visited.map(|()| found)
        };
        let Some(head) = nearest(1, true)? else { return Ok(None) };
        // If an entry after the room's last page is still too early, no page has to be searched.
        let low = match pages::before(self.rows, room, head)?.map(|page| page.id.last + 1) {
            Some(local) if nearest(local, false)?.is_none() => local,
            _ => 1,
        };
        partition_point(low, head, |seq| Ok(nearest(seq, false)?.is_none())).map(Some)
    }
}
