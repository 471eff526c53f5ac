//! The progress of a snapshot that is being received. It is stored in a directory row that is written atomically with
//! each chunk's rows, so that both agree after a crash.

use crate::codec::{CodecError, Cursor, put_varint};
use crate::mark::{AppliedMark, LogPosition};
use crate::state::directory::Keyspace;

const VERSION: u8 = 1;

/// How much of a snapshot has been read or received. A sender and a receiver with equal values have the same chunks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SnapshotProgress {
    /// The number of chunks so far.
    pub chunks: u32,
    /// The CRC-32C over the bytes of those chunks.
    pub crc: u32,
}

impl SnapshotProgress {
    pub(crate) fn with_chunk(self, chunk: &[u8]) -> Self {
        Self { chunks: self.chunks + 1, crc: crc32c::crc32c_append(self.crc, chunk) }
    }
}

/// A partly received snapshot, which is stored alongside the shard's rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartialSnapshot {
    /// The last log entry that the snapshot includes.
    pub last: LogPosition,
    /// The chunks received so far.
    pub progress: SnapshotProgress,
}

/// The directory row of a partly received snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PartialRow {
    /// The keyspace that holds the received rows.
    pub(crate) keyspace: Keyspace,
    pub(crate) progress: SnapshotProgress,
    /// The number of rows received so far.
    pub(crate) rows: u64,
    /// Whether the last chunk has been received.
    pub(crate) complete: bool,
    pub(crate) mark: AppliedMark,
    /// The table-prefixed key of the last received row.
    pub(crate) last_key: Vec<u8>,
}

impl PartialRow {
    pub(crate) fn partial(&self) -> PartialSnapshot {
        PartialSnapshot { last: self.mark.position(), progress: self.progress }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![VERSION];
        out.extend_from_slice(&self.keyspace.to_be_bytes());
        out.extend_from_slice(&self.progress.chunks.to_be_bytes());
        out.extend_from_slice(&self.progress.crc.to_be_bytes());
        out.extend_from_slice(&self.rows.to_be_bytes());
        out.push(u8::from(self.complete));
        let mark = self.mark.encode();
        put_varint(&mut out, mark.len() as u64);
        out.extend_from_slice(&mark);
        put_varint(&mut out, self.last_key.len() as u64);
        out.extend_from_slice(&self.last_key);
        out
    }

    pub(crate) fn decode(row: &[u8]) -> Result<Self, CodecError> {
        let mut cursor = Cursor::new(row);
        cursor.version(VERSION)?;
        let keyspace = cursor.u32()?;
        let progress = SnapshotProgress { chunks: cursor.u32()?, crc: cursor.u32()? };
        let (rows, complete) = (cursor.u64()?, cursor.flag()?);
        let mark = AppliedMark::decode(cursor.prefixed()?)?;
        let last_key = cursor.prefixed()?.to_vec();
        cursor.finish()?;
        Ok(Self { keyspace, progress, rows, complete, mark, last_key })
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    #[test]
    fn partial_row_matches_golden_file() {
        let mark = AppliedMark { term: 3, index: 258, membership: Bytes::from_static(b"voters") };
        let progress = SnapshotProgress { chunks: 2, crc: 0x1234_5678 };
        let row =
            PartialRow { keyspace: 7, progress, rows: 513, complete: false, mark, last_key: b"\x04room".to_vec() };
        crate::golden::check("partial_row", &row.encode());
        assert_eq!(PartialRow::decode(&row.encode()), Ok(row));
    }

    #[test]
    fn progress_is_equal_only_for_identical_chunks() {
        let one = SnapshotProgress::default().with_chunk(b"one").with_chunk(b"two");
        assert_eq!(one, SnapshotProgress { chunks: 2, crc: crc32c::crc32c(b"onetwo") });
        assert_ne!(one, SnapshotProgress::default().with_chunk(b"one").with_chunk(b"twO"));
    }
}
