//! Reads archived history in the order of the audit log.
//!
//! Consecutive entries are in the pages of all active rooms, which no cache can hold. A reader therefore keeps the
//! entries that it has yet to read from each fetched page, instead of the page. If those are too many, it drops the
//! ones that it needs last.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::record::{RecordEntry, in_room, load, locations};
use super::{pages, selection};
use crate::audit_log::event::EventRow;
use crate::audit_log::event_block::decode_events;
use crate::audit_log::record_block::Recorded;
use crate::audit_log::selector::Selector;
use crate::base::ids::ShardId;
use crate::crypto::hash::Hash;
use crate::limits::{MAX_PAGE, MAX_PAGE_BYTES};
use crate::store::keys;
use crate::store::page_rows::PageRows;
use crate::store::pages::{Object, Page, PageKind};
use crate::store::rows::{Rows, Table, expect_intact};

/// The maximum number of pages that one step asks for. The caller fetches them at the same time.
const MAX_MISSING_PAGES: usize = 16;

/// The entries that one reader has fetched and not yet read.
#[derive(Default)]
pub struct ReadAhead {
    /// Each entry by its index, with the hash of its page.
    entries: BTreeMap<u64, (Hash, EventRow)>,
    bytes: usize,
}

/// The next entries, and the pages that the following ones need.
#[derive(Default)]
pub struct LogStep {
    pub entries: Vec<RecordEntry>,
    pub missing: Vec<(Page, Object)>,
}

impl ReadAhead {
    /// The memory that the entries take.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Keeps a page's entries from the index `from`. The next entry is kept even if it exceeds `capacity_bytes`.
    pub fn add(&mut self, page: &PageRows, from: u64, capacity_bytes: usize) {
        for (_, key, value) in page.rows().iter().filter(|(table, ..)| *table == Table::Event) {
            // The copy lets the page be freed.
            let block = decode_events(keys::last_seq(key), &Bytes::copy_from_slice(value));
            for (_, row) in expect_intact(block, Table::Event).into_iter().filter(|(_, row)| row.index >= from) {
                self.take(row.index);
                self.bytes += memory(&row);
                self.entries.insert(row.index, (page.hash(), row));
            }
        }
        while self.bytes > capacity_bytes && self.entries.len() > 1 {
            self.bytes -= self.entries.pop_last().map_or(0, |(_, (_, row))| memory(&row));
        }
    }

    /// Like [`selected`](selection::selected), but consecutive entries end before the first one whose page has not
    /// been added.
    pub fn read<R: Rows>(
        &mut self,
        rows: &R,
        shard: ShardId,
        selectors: &[Selector],
        from: u64,
        limit_bytes: usize,
    ) -> Result<LogStep, R::Error> {
        let places = match selection::places(rows, shard, selectors, from)? {
            Some(places) => places,
            None if pages::next(rows, PageKind::Record, from)?.is_none() => locations(rows, from, MAX_PAGE)?,
            None => return self.consecutive(rows, shard, from, limit_bytes),
        };
        *self = Self::default();
        Ok(LogStep { entries: load(rows, shard, places, limit_bytes)?, missing: Vec::new() })
    }

    fn consecutive<R: Rows>(
        &mut self,
        rows: &R,
        shard: ShardId,
        from: u64,
        limit_bytes: usize,
    ) -> Result<LogStep, R::Error> {
        let (mut step, mut bytes) = (LogStep::default(), 0);
        for (index, place) in (from..).zip(locations(rows, from, MAX_PAGE)?) {
            let page = match place {
                Recorded::InRoom { room, seq } => {
                    pages::next(rows, PageKind::Room(room), seq)?.filter(|page| page.first <= seq)
                }
                Recorded::Inline { .. } => None,
            };
            // An entry counts only while its page is live, because it may have been erased since.
            if let Some(page) = page.filter(|page| self.entries.get(&index).is_none_or(|(hash, _)| *hash != page.hash))
            {
                if step.missing.iter().all(|(other, _)| other.id != page.id) {
                    let Some(object) = pages::object(rows, page.object)? else { break };
                    step.missing.push((page, object));
                }
            } else if step.missing.is_empty() {
                let entry = match (self.take(index).filter(|_| page.is_some()), place) {
                    (Some(row), Recorded::InRoom { room, seq }) => in_room(rows, shard, (room, seq), row)?,
                    (_, place) => load(rows, shard, vec![place], 1)?.remove(0),
                };
                bytes += entry.content_bytes();
                step.entries.push(entry);
            }
            if step.missing.len() == MAX_MISSING_PAGES || bytes >= limit_bytes.clamp(1, MAX_PAGE_BYTES) {
                break;
            }
        }
        Ok(step)
    }

    fn take(&mut self, index: u64) -> Option<EventRow> {
        let (_, row) = self.entries.remove(&index)?;
        self.bytes -= memory(&row);
        Some(row)
    }
}

fn memory(row: &EventRow) -> usize {
    size_of::<(u64, Hash, EventRow)>() + row.max_encoded_len()
}
