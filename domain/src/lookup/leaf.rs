//! Reads one audit log entry by its index, as a leaf of the Merkle tree.

use bytes::Bytes;

use crate::audit_log::record::{Header, entry_hash};
use crate::audit_log::record_block::{Recorded, decode_record};
use crate::base::ids::ShardId;
use crate::crypto::envelope::{Body, Commitment};
use crate::crypto::tree::Hash;
use crate::store::keys;
use crate::store::rows::{Rows, Table, expect_intact};

/// The data from which a leaf hash is computed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Leaf {
    pub header: Header,
    pub body: Body,
}

impl Leaf {
    pub fn commitment(&self) -> Commitment {
        self.body.commitment()
    }

    pub fn hash(&self) -> Hash {
        entry_hash(&self.header.encode(), &self.commitment())
    }
}

pub fn leaf<R: Rows>(rows: &R, shard: ShardId, index: u64) -> Result<Option<Leaf>, R::Error> {
    Ok(match recorded(rows, index)? {
        None => None,
        Some(Recorded::Inline { header, body }) => Some(Leaf { header, body }),
        Some(Recorded::InRoom { room, seq }) => super::events::event(rows, room, seq)?
            .map(|row| Leaf { header: row.header(shard, room, seq), body: row.body }),
    })
}

/// The entry with exactly this time among the first `size` entries. Times increase strictly within an audit log.
pub(crate) fn at_time<R: Rows>(rows: &R, shard: ShardId, size: u64, time_us: i64) -> Result<Option<Leaf>, R::Error> {
    let (mut low, mut high) = (0, size);
    while low < high {
        let middle = low + (high - low) / 2;
        let Some(found) = leaf(rows, shard, middle)? else { return Ok(None) };
        match found.header.time_us.cmp(&time_us) {
            std::cmp::Ordering::Equal => return Ok(Some(found)),
            std::cmp::Ordering::Less => low = middle + 1,
            std::cmp::Ordering::Greater => high = middle,
        }
    }
    Ok(None)
}

pub(crate) fn recorded<R: Rows>(rows: &R, index: u64) -> Result<Option<Recorded>, R::Error> {
    let mut found = None;
    rows.scan(Table::Record, &index.to_be_bytes(), &keys::end_of(&[]), false, &mut |key, value| {
        let last = u64::from_be_bytes(key.try_into().expect("record keys are indexes"));
        let mut entries = expect_intact(decode_record(&Bytes::copy_from_slice(value)), Table::Record);
        let back = usize::try_from(last - index).unwrap_or(usize::MAX);
        found = (back < entries.len()).then(|| entries.swap_remove(entries.len() - 1 - back));
        false
    })?;
    Ok(found)
}
