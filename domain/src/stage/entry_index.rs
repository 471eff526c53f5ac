//! Maintains [`Table::EntryIndex`], and builds it in steps for the entries of earlier feature levels.

use std::collections::BTreeSet;
use std::ops::Range;

use super::Stage;
use crate::audit_log::record::Header;
use crate::audit_log::selector::{self, PROGRESS, SPAN, Selector};
use crate::base::ids::{PersonId, RoomId, ShardId};
use crate::level::ENTRY_INDEX;
use crate::limits::MAX_PAGE_BYTES;
use crate::lookup::{entry_index, record};
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::Table;

/// The shard applies nothing else during a step.
const ENTRIES_PER_STEP: usize = 500;

impl Stage<'_> {
    #[inline]
    pub(super) fn index_entry(&mut self, header: &Header, content: &[u8]) {
        if self.warm.head.level < ENTRY_INDEX {
            return;
        }
        selector::rows_of(header, content, |selector, number| self.put_index_row(&selector.encode(), number));
        if let Some((room, seq)) = header.room.zip(header.seq) {
            self.index_span(room, header.actor, seq / SPAN);
            if let Some(user) = header.person {
                self.index_span(room, user, seq / SPAN);
            }
        }
    }

    /// The cache only avoids writing a row again, so it does not affect the state.
    #[inline]
    fn index_span(&mut self, room: RoomId, user: PersonId, span: u64) {
        let spans = &mut self.warm.spans;
        match spans.find(&(room, user)) {
            Some(cached) if *spans.at(cached) == span => return,
            Some(cached) => *spans.at_mut(cached) = span,
            None => _ = spans.put((room, user), span),
        }
        self.put_index_row(&selector::spans(user, Some(room)), span);
    }

    fn put_index_row(&mut self, prefix: &[u8], number: u64) {
        self.put(Table::EntryIndex, &selector::key(prefix, number), Some(vec![1]));
    }

    /// Marks the index of a new shard as complete, because there is nothing to build.
    pub(crate) fn start_entry_index_if_empty(&mut self) {
        if self.warm.head.level >= ENTRY_INDEX && self.warm.head.size == 0 {
            self.set_unindexed(0..0);
        }
    }

    /// Runs one step of the build, if any is left. In a room shard, the rows must include all earlier batches.
    pub(crate) fn build_entry_index(&mut self) -> Result<(), ReadFailed> {
        if self.warm.head.level < ENTRY_INDEX {
            return Ok(());
        }
        let mut left = match self.get(Table::EntryIndex, PROGRESS)? {
            None => 0..self.warm.head.size,
            Some(row) if row.is_empty() => return Ok(()),
            Some(row) => keys::last_seq(&row[..8])..keys::last_seq(&row),
        };
        if self.shard == ShardId::META {
            for index in left.clone().take(ENTRIES_PER_STEP) {
                let Some((header, _)) = self.inline_entry(index)? else { break };
                self.index_entry(&header, &[]);
                left.start += 1;
            }
        } else {
            for entry in record::record(&self.rows, self.shard, left.start, ENTRIES_PER_STEP, MAX_PAGE_BYTES)? {
                self.index_entry(&entry.header, &entry.content().unwrap_or_default());
                left.start += 1;
            }
        }
        self.set_unindexed(left);
        Ok(())
    }

    fn set_unindexed(&mut self, left: Range<u64>) {
        let row = if left.is_empty() { Vec::new() } else { [left.start, left.end].map(u64::to_be_bytes).concat() };
        self.put(Table::EntryIndex, PROGRESS, Some(row));
    }

    /// Returns the seqs of these messages' edits and redactions, or `None` while the index is incomplete.
    pub(crate) fn indexed_changes(
        &self,
        room: RoomId,
        messages: &BTreeSet<u64>,
    ) -> Result<Option<BTreeSet<u64>>, ReadFailed> {
        if self.get(Table::EntryIndex, PROGRESS)?.is_none_or(|left| !left.is_empty()) {
            return Ok(None);
        }
        let mut seqs = BTreeSet::new();
        for prefix in messages.iter().map(|seq| Selector::Changes(room, *seq).encode()) {
            seqs.extend(self.changed(Table::EntryIndex).filter(|key| key.starts_with(&prefix)).map(keys::last_seq));
            seqs.extend(entry_index::numbers(&self.rows, &prefix, (0, u64::MAX), false, usize::MAX)?);
        }
        Ok(Some(seqs))
    }
}
