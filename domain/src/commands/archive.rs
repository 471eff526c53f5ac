//! Replaces old rows with pages, and brings them back (ADR 67). These commands add no entry and store no request id.
//! They work on committed rows, so each is applied on its own.

use std::collections::{BTreeMap, BTreeSet};

use crate::audit_log::event::EventRow;
use crate::audit_log::event_block::decode_events;
use crate::audit_log::head::Head;
use crate::audit_log::record_block::decode_record;
use crate::base::bug::{self, Bug};
use crate::base::ids::RoomId;
use crate::base::refusal::Refusal;
use crate::dedup::forget;
use crate::limits::{LEAVES_PER_ROW, REQUEST_ID_DAYS};
use crate::lookup::{entry_index, pages};
use crate::model::row::{Row, TimeRow};
use crate::proposal::archive::{ArchiveChange, MAX_ARCHIVED_BYTES, StoredPage};
use crate::proposal::command::Command;
use crate::proposal::outcome::Outcome;
use crate::read::expiring_requests;
use crate::rules::authorize::{Facts, authorize};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::overlay::Overlay;
use crate::store::page_rows::{MAX_ARCHIVED_ROWS, PageRows};
use crate::store::pages::{Object, ObjectId, Page, PageKind};
use crate::store::rows::{Key, Table, expect_intact};

const DAY_US: i64 = 86_400_000_000;

/// Applies an [`ArchiveChange`] to `rows`. The rows that held a discarded key are added to `erased`.
pub(crate) fn apply(
    rows: &mut Overlay<'_>,
    head: &Head,
    command: &Command,
    erased: &mut Vec<(Table, Key)>,
) -> Result<Outcome, ReadFailed> {
    if let Err(refusal) = authorize(command.actor, &command.action, &Facts { level: head.level, ..Facts::default() }) {
        return Ok(Outcome::Refused(refusal));
    }
    let Ok(change) = ArchiveChange::decode(&command.content.open()) else {
        return Ok(Outcome::Refused(Refusal::InvalidContent));
    };
    let mut archive = Archive { rows, erased, head, now_us: command.stamp_us };
    let seq = match change {
        ArchiveChange::Register { name, size } => archive.register(name, size)?.into(),
        ArchiveChange::Archive { object, trusted_us, pages } => {
            archive.now_us = archive.now_us.min(trusted_us);
            archive.add_pages(object, &pages)?
        }
        ArchiveChange::Recall { rows } => archive.recall(&rows)?.into(),
        ArchiveChange::Retire { object, unused_before_us } => archive.retire(object, unused_before_us)?.into(),
        ArchiveChange::Forget { object } => archive.forget(object)?.into(),
    };
    Ok(Outcome::Committed { seq, time_us: command.stamp_us, repeated: false })
}

struct Archive<'a, 'b> {
    rows: &'a mut Overlay<'b>,
    erased: &'a mut Vec<(Table, Key)>,
    head: &'a Head,
    now_us: i64,
}

impl Archive<'_, '_> {
    fn register(&mut self, name: String, size: u64) -> Result<bool, ReadFailed> {
        let id = ObjectId::of(&name);
        if let Some(object) = pages::object(self.rows, id)? {
            return Ok(!object.is_retired);
        }
        self.put(&Object {
            id,
            name,
            size,
            live_pages: 0,
            live_bytes: 0,
            unused_since_us: self.now_us,
            is_retired: false,
        });
        Ok(true)
    }

    /// Returns the number of these pages that are live afterwards.
    fn add_pages(&mut self, id: ObjectId, stored: &[StoredPage]) -> Result<u64, ReadFailed> {
        let is_ready = entry_index::is_entry_index_complete(self.rows)?;
        let mut object = pages::object(self.rows, id)?.filter(|object| is_ready && !object.is_retired);
        let (mut live, mut read) = (0, (0, 0));
        for page in stored {
            let existing = pages::next(self.rows, page.id.kind, page.first)?.filter(|it| it.first <= page.id.last);
            let is_live = match (existing, &mut object) {
                (Some(existing), _) => {
                    (existing.id, existing.object, existing.location) == (page.id, id, page.location)
                }
                (None, Some(object)) => self.add_page(object, page, &mut read)?,
                (None, None) => false,
            };
            if is_live {
                live += 1;
            } else if !bug::is(Bug::SkippedKeyStaysInLog) {
                // The Raft log has the key of a copy that no erasure will reach.
                self.erased.push((Table::Page, Key::new(&page.id.encode())));
            }
        }
        Ok(live)
    }

    /// Archives a page if its rows are unchanged. `read` counts the rows and bytes that the command has read.
    fn add_page(
        &mut self,
        object: &mut Object,
        stored: &StoredPage,
        read: &mut (usize, usize),
    ) -> Result<bool, ReadFailed> {
        let StoredPage { id, first, hash, location } = *stored;
        let is_within_limits = |(rows, bytes): (usize, usize)| rows <= MAX_ARCHIVED_ROWS && bytes <= MAX_ARCHIVED_BYTES;
        if !is_within_limits(*read) || location.offset.checked_add(location.len).is_none_or(|end| end > object.size) {
            return Ok(false);
        }
        let Some(rows) = PageRows::collect(self.rows, id, first)? else {
            // The range may have been too large, so it uses up the limit.
            read.0 += MAX_ARCHIVED_ROWS;
            return Ok(false);
        };
        *read = (read.0 + rows.row_count(), read.1 + rows.bytes().len());
        if !is_within_limits(*read) || (rows.hash() != hash && !bug::is(Bug::ArchiveIgnoresEdit)) {
            return Ok(false);
        }
        let entries = entries_of(&rows);
        if !self.is_replaceable(&rows, &entries) {
            return Ok(false);
        }
        let time_of = |entry: Option<&(u64, EventRow)>| entry.map_or(0, |(_, row)| row.time_us);
        let messages = entries.iter().filter(|(_, row)| row.kind.is_message() && !row.is_imported()).count() as u64;
        let page = Page {
            id,
            first,
            hash,
            object: object.id,
            location,
            first_us: time_of(entries.first()),
            last_us: time_of(entries.last()),
            written_us: entries.iter().map(|(_, row)| row.original_time_us()).min().unwrap_or(0),
            messages_before: entries.last().map_or(0, |(_, row)| row.messages.saturating_sub(messages)),
            messages,
        };
        for (table, key, _) in rows.rows() {
            if *table != Table::Reaction || !bug::is(Bug::SideRowLeftBehind) {
                self.rows.put(*table, key, None);
            }
        }
        let outline = match id.kind {
            PageKind::Room(room) => crate::read::outline(self.rows, room, &entries)?,
            PageKind::Record | PageKind::Leaves => Vec::new(),
        };
        self.rows.put(Table::Page, &id.encode(), Some(page.encode(&outline).into()));
        object.live_pages += 1;
        object.live_bytes = object.live_bytes.saturating_add(location.len);
        self.put(object);
        if let PageKind::Room(room) = id.kind {
            self.forget_requests(room, &entries)?;
        }
        Ok(true)
    }

    /// Whether the page begins and ends with its blocks, and has nothing that loading the shard reads.
    fn is_replaceable(&self, page: &PageRows, entries: &[(u64, EventRow)]) -> bool {
        let (id, hashed) = (page.id(), self.head.size - self.head.size % LEAVES_PER_ROW);
        let numbers = || page.rows().iter().map(|(_, key, _)| keys::last_seq(key));
        let (first, last) = match id.kind {
            PageKind::Room(_) if entries.iter().any(|(_, row)| row.index >= hashed) => return false,
            PageKind::Room(_) if entries.windows(2).any(|pair| pair[0].0 + 1 != pair[1].0) => return false,
            PageKind::Room(_) => (entries.first().map(|(seq, _)| *seq), entries.last().map(|(seq, _)| *seq)),
            PageKind::Record if id.last >= hashed => return false,
            PageKind::Record => {
                let count = expect_intact(decode_record(&page.rows()[0].2), Table::Record).len() as u64;
                (numbers().next().map(|last| last + 1 - count), numbers().next_back())
            }
            PageKind::Leaves => (numbers().next(), numbers().next_back()),
        };
        (first, last) == (Some(page.first()), Some(id.last))
    }

    /// Deletes the request ids of the entries that are old enough, unless a program can still repeat them.
    fn forget_requests(&mut self, room: RoomId, entries: &[(u64, EventRow)]) -> Result<(), ReadFailed> {
        let before_us = self.now_us.saturating_sub(REQUEST_ID_DAYS * DAY_US);
        let mut by_owner = BTreeMap::<_, BTreeSet<_>>::new();
        let expired_us = expiring_requests::expired_until_us(self.rows)?;
        let mut until_us = expired_us;
        for (seq, row) in entries.iter().filter(|(_, row)| row.time_us <= before_us) {
            if !expiring_requests::can_repeat(self.rows, room, *seq, row)? {
                by_owner.entry(keys::person_room(row.actor, room)).or_default().insert((row.request, *seq));
                until_us = until_us.max(Some(row.time_us));
            }
        }
        if let Some(time_us) = until_us.filter(|_| until_us != expired_us) {
            self.rows.put(Table::Keeping, &expiring_requests::EXPIRED_KEY, Some(TimeRow { time_us }.encode().into()));
        }
        by_owner.into_iter().try_for_each(|(owner, requests)| forget::requests(self.rows, &owner, &requests))
    }

    fn recall(&mut self, rows: &PageRows) -> Result<bool, ReadFailed> {
        let found = pages::locate(self.rows, rows.id())?
            .filter(|(page, _)| page.hash == rows.hash() || bug::is(Bug::RecallAppliedTwice));
        let Some((page, mut object)) = found else { return Ok(false) };
        for (table, key, value) in rows.rows() {
            self.rows.put(*table, key, Some(value.clone()));
        }
        let key = page.id.encode();
        self.rows.put(Table::Page, &key, None);
        self.erased.push((Table::Page, Key::new(&key)));
        object.live_pages -= 1;
        object.live_bytes = object.live_bytes.saturating_sub(page.location.len);
        object.unused_since_us = object.unused_since_us.max(self.now_us);
        self.put(&object);
        Ok(true)
    }

    fn retire(&mut self, id: ObjectId, unused_before_us: i64) -> Result<bool, ReadFailed> {
        let Some(mut object) = pages::object(self.rows, id)? else { return Ok(false) };
        let before_us = if bug::is(Bug::CollectIgnoresBackup) { i64::MAX } else { unused_before_us };
        if !object.is_retired && object.live_pages == 0 && object.unused_since_us < before_us {
            object.is_retired = true;
            self.put(&object);
        }
        Ok(object.is_retired)
    }

    fn forget(&mut self, id: ObjectId) -> Result<bool, ReadFailed> {
        let Some(object) = pages::object(self.rows, id)? else { return Ok(true) };
        if object.is_retired {
            self.rows.put(Table::Object, &id.0, None);
        }
        Ok(object.is_retired)
    }

    fn put(&mut self, object: &Object) {
        self.rows.put(Table::Object, &object.id.0, Some(object.encode().into()));
    }
}

/// Returns the entries of a room page with their seqs, in ascending order.
fn entries_of(page: &PageRows) -> Vec<(u64, EventRow)> {
    let blocks = page.rows().iter().filter(|(table, ..)| *table == Table::Event);
    blocks.flat_map(|(_, key, value)| expect_intact(decode_events(keys::last_seq(key), value), Table::Event)).collect()
}
