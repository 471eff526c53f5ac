//! The head of a shard: the state that `apply` carries from one batch to the next.

use crate::base::bug::{self, Bug};
use crate::base::wire::{CodecError, Reader, Write};
use crate::crypto::tree::Frontier;

const VERSION: u8 = 1;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Head {
    /// The newest entry's time, in microseconds UTC.
    pub(crate) last_us: i64,
    /// The highest feature level at which a command was proposed to this shard.
    pub(crate) level: u64,
    /// The next entry's index.
    pub(crate) size: u64,
    /// The audit log's Merkle tree, without the entries of the current batch.
    pub(crate) frontier: Frontier,
}

impl Head {
    /// Returns the time for the next entry: not before the leader's timestamp, and always after the previous entry.
    pub(crate) fn next_time(&self, stamp_us: i64) -> i64 {
        if self.size == 0 || bug::is(Bug::TimeRunsBack) {
            stamp_us
        } else {
            stamp_us.max(self.last_us.saturating_add(1))
        }
    }

    pub(crate) fn encode_to(&self, out: &mut Vec<u8>) {
        out.put_u8(VERSION);
        out.put_i64(self.last_us);
        out.put_varint(self.level);
        out.put_u64(self.size);
        for node in self.frontier.nodes() {
            out.put_array(node);
        }
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(bytes, "head row");
        r.version(VERSION)?;
        let (last_us, level, size) = (r.i64()?, r.varint()?, r.u64()?);
        let mut nodes = Vec::with_capacity(size.count_ones() as usize);
        for _ in 0..size.count_ones() {
            nodes.push(r.array()?);
        }
        r.end()?;
        Ok(Self { last_us, level, size, frontier: Frontier::from_parts(size, nodes) })
    }
}
