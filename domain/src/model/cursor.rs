//! A worker's cursor: how far it has processed a shard's audit log.
//!
//! Key: worker id 16, id of the audit log's shard 16. Value, version 1: version u8, index u64, time i64 (microseconds
//! UTC), name blob.

use crate::base::ids::{PersonId, ShardId};
use crate::base::wire::{CodecError, Reader, Write};
use crate::limits::MAX_NAME_BYTES;
use crate::store::keys;

const VERSION: u8 = 1;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Cursor {
    pub name: String,
    /// The shard whose audit log is read. Cursors for `meta` are stored in a room shard.
    pub of: ShardId,
    /// The index of the first unprocessed entry.
    pub index: u64,
    /// When the cursor last moved, in microseconds UTC.
    pub moved_us: i64,
}

pub(crate) fn key(worker: PersonId, of: ShardId) -> [u8; 32] {
    keys::pair(worker.as_bytes(), of.as_bytes())
}

impl Cursor {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(24 + self.name.len());
        out.put_u8(VERSION);
        out.put_u64(self.index);
        out.put_i64(self.moved_us);
        out.put_blob(self.name.as_bytes());
        out
    }

    pub(crate) fn decode(key: &[u8], value: &[u8]) -> Result<Self, CodecError> {
        let mut r = Reader::new(value, "worker cursor");
        r.version(VERSION)?;
        let of = *key.last_chunk::<16>().ok_or(r.malformed())?;
        let (index, moved_us) = (r.u64()?, r.i64()?);
        let name = r.text(MAX_NAME_BYTES)?.to_owned();
        r.end()?;
        Ok(Self { name, of: ShardId::from_bytes(of), index, moved_us })
    }
}
