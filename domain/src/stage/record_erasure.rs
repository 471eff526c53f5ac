//! Erases contents in the blocks of `meta`'s audit log, whose entries are in no room.

use super::Stage;
use crate::audit_log::record::Header;
use crate::audit_log::record_block::{RecordBlock, Recorded, decode_record};
use crate::crypto::sealed::Body;
use crate::store::dyn_rows::ReadFailed;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

impl Stage<'_> {
    /// The entry with an index, if an earlier batch has added it.
    pub(crate) fn whole_entry(&self, index: u64) -> Result<Option<(Header, Body)>, ReadFailed> {
        Ok(self.block_with(index)?.into_iter().find(|(header, _)| header.index == index))
    }

    /// Replaces that entry's content and salt with its commitment.
    pub(crate) fn withhold(&mut self, index: u64) -> Result<(), ReadFailed> {
        let (entries, mut block, mut row) = (self.block_with(index)?, RecordBlock::default(), Vec::new());
        let Some(key) = entries.last().map(|(header, _)| header.index.to_be_bytes()) else { return Ok(()) };
        for (header, body) in &entries {
            match body {
                Body::Kept { salt, content } if header.index != index => block.push_whole(header, salt, content),
                _ => block.push_withheld(header, &body.commitment()),
            }
        }
        block.take(&mut row);
        self.put(Table::Record, &key, Some(row));
        self.erased(Table::Record, &key);
        Ok(())
    }

    fn block_with(&self, index: u64) -> Result<Vec<(Header, Body)>, ReadFailed> {
        let from = index.to_be_bytes();
        let mut key = self.changed(Table::Record).filter(|key| *key >= &from[..]).min().map(<[u8]>::to_vec);
        // Committed blocks precede new ones.
        self.rows.scan(Table::Record, &from, &keys::end_of(&[]), false, &mut |found, _| {
            key = Some(found.to_vec());
            false
        })?;
        let Some(row) = key.map(|key| self.get(Table::Record, &key)).transpose()?.flatten() else {
            return Ok(Vec::new());
        };
        let whole = |entry| match entry {
            Recorded::Whole { header, body } => (header, body),
            Recorded::InRoom { .. } => unreachable!("meta has no rooms"),
        };
        Ok(expect_intact(decode_record(&row), Table::Record).into_iter().map(whole).collect())
    }
}
