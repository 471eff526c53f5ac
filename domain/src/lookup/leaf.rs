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
    let index = first_since(rows, shard, size, time_us)?;
    Ok(leaf(rows, shard, index)?.filter(|found| index < size && found.header.time_us == time_us))
}

/// Returns the index of the first entry from `since_us` onwards among the first `size` entries, or `size`. The search
/// begins at the end, so that it reaches archived entries only for an old time.
pub(crate) fn first_since<R: Rows>(rows: &R, shard: ShardId, size: u64, since_us: i64) -> Result<u64, R::Error> {
    let (mut low, mut high) = (0, size);
    while low < high {
        let middle = (low + (high - low) / 2).max(high.saturating_sub((size - high).max(1)));
        match leaf(rows, shard, middle)? {
            Some(leaf) if leaf.header.time_us >= since_us => high = middle,
            _ => low = middle + 1,
        }
    }
    Ok(low)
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
