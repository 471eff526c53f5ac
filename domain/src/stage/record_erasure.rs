//! Erases the content of audit log entries that belong to no room.

use std::collections::BTreeMap;

use super::Stage;
use crate::audit_log::record::Header;
use crate::audit_log::record_block::{RecordBlock, Recorded, decode_record};
use crate::crypto::envelope::Body;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

impl Stage<'_> {
    /// Returns the entry at `index`, if it belongs to no room and was added by an earlier batch.
    pub(crate) fn inline_entry(&mut self, index: u64) -> Result<Option<(Header, Body)>, ReadFailed> {
        Ok(self.block_with(index)?.1.into_iter().find_map(|entry| match entry {
            Recorded::Inline { header, body } if header.index == index => Some((header, body)),
            _ => None,
        }))
    }

    /// Replaces the content and salt of an entry with its commitment. [`Stage::inline_entry`] must have found the
    /// entry.
    pub(crate) fn withhold(&mut self, index: u64) -> Result<(), ReadFailed> {
        let (key, entries) = self.block_with(index)?;
        let (mut block, mut places, mut row) = (RecordBlock::default(), BTreeMap::new(), Vec::new());
        for entry in &entries {
            match entry {
                Recorded::InRoom { room, seq } => {
                    let place = *places.entry(*room).or_insert_with(|| block.add_room(*room));
                    block.push_in_room(place, *seq);
                }
                Recorded::Inline { header, body: Body::Kept { salt, content } } if header.index != index => {
                    block.push_inline(header, salt, content);
                }
                Recorded::Inline { header, body } => block.push_withheld(header, &body.commitment()),
            }
        }
        block.take(&mut row);
        self.put(Table::Record, &key, Some(row));
        self.erased(Table::Record, &key);
        Ok(())
    }

    /// Returns the key and entries of the block that contains `index`. Both are empty if there is none.
    fn block_with(&mut self, index: u64) -> Result<(Vec<u8>, Vec<Recorded>), ReadFailed> {
        let from = index.to_be_bytes();
        let mut key = self.changed(Table::Record).filter(|key| *key >= &from[..]).min().map(<[u8]>::to_vec);
        // Committed blocks precede new ones.
        self.rows.scan(Table::Record, &from, &keys::end_of(&[]), false, &mut |found, _| {
            key = Some(found.to_vec());
            false
        })?;
        let Some(key) = key else { return Ok(Default::default()) };
        self.changes.reopen(Table::Record, &key);
        let entries = self.get(Table::Record, &key)?.map(|row| expect_intact(decode_record(&row), Table::Record));
        Ok((key, entries.unwrap_or_default()))
    }
}
