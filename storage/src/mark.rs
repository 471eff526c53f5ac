//! Small value types that describe a shard's log: positions, bounds, the vote and the applied mark.

use bytes::Bytes;

use crate::codec::{CodecError, Cursor, put_varint};

/// The term and index of an entry. Tuples compare in the order that Raft requires.
pub type LogPosition = (u64, u64);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default)]
pub struct Vote {
    pub term: u64,
    /// The node that was voted for.
    pub node: u64,
    /// Whether a quorum granted the vote.
    pub committed: bool,
}

/// The first and last positions of a shard's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct LogBounds {
    /// The last purged entry. The stored entries start right after it.
    pub purged: Option<LogPosition>,
    /// The last entry, or the last purged entry if the log is empty.
    pub last: Option<LogPosition>,
}

/// The last log entry that has been applied to the rows. It is stored in the same atomic write as the rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppliedMark {
    pub term: u64,
    pub index: u64,
    /// The Raft membership as of that entry, which is opaque to storage.
    pub membership: Bytes,
}

const MARK_VERSION: u8 = 1;

impl AppliedMark {
    pub fn position(&self) -> LogPosition {
        (self.term, self.index)
    }

    /// Encodes the mark canonically: version, term and index (big-endian), then the length-prefixed membership.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(1 + 16 + 5 + self.membership.len());
        out.push(MARK_VERSION);
        out.extend_from_slice(&self.term.to_be_bytes());
        out.extend_from_slice(&self.index.to_be_bytes());
        put_varint(&mut out, self.membership.len() as u64);
        out.extend_from_slice(&self.membership);
        out
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let mut cursor = Cursor::new(bytes);
        cursor.version(MARK_VERSION)?;
        let term = cursor.u64()?;
        let index = cursor.u64()?;
        let membership = Bytes::copy_from_slice(cursor.prefixed()?);
        cursor.finish()?;
        Ok(Self { term, index, membership })
    }
}
