//! Avoids transferring snapshot chunks whose rows the receiver already has. All replicas have the same rows at a given
//! entry, and most rows are unchanged many entries later. Rows received from a former leader, or applied from entries
//! that have since been purged, therefore need not be sent again.

use aws_lc_rs::digest::{SHA256, digest};
use bytes::Bytes;
use hansard_domain::bug::{self, Bug};

use super::format::{CHUNK_BYTES, Chunk, ChunkBuilder};
use crate::codec::CodecError;
use crate::error::StoreError;
use crate::shard::ShardStore;
use crate::state::RowsView;

/// The fingerprint of a chunk, with which a receiver can rebuild the chunk from its own rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChunkFingerprint {
    pub number: u32,
    /// The table-prefixed key of the chunk's first row.
    pub first: Vec<u8>,
    /// The table-prefixed key of the chunk's last row.
    pub last: Vec<u8>,
    /// The SHA-256 hash of the encoded chunk.
    pub hash: [u8; 32],
}

impl ChunkFingerprint {
    /// Computes a chunk's fingerprint. Returns `None` for the first and last chunk, which describe the whole snapshot
    /// and are always sent.
    pub fn of(bytes: &[u8]) -> Result<Option<Self>, CodecError> {
        let Chunk { number, mark, rows, total } = Chunk::decode(bytes)?;
        let (Some((first, _)), Some((last, _)), None, None) = (rows.first(), rows.last(), mark, total) else {
            return Ok(None);
        };
        Ok(Some(Self { number, first: first.clone(), last: last.clone(), hash: hash(bytes) }))
    }
}

fn hash(bytes: &[u8]) -> [u8; 32] {
    digest(&SHA256, bytes).as_ref().try_into().expect("SHA-256 has 32 bytes")
}

/// See [`ShardStore::rebuild_chunk`].
pub(crate) fn rebuild_chunk(store: &ShardStore, fingerprint: &ChunkFingerprint) -> Result<Option<Bytes>, StoreError> {
    let shard = &store.rows.shard;
    // Try both unfinished snapshots, because an interrupted snapshot may not have become the base yet.
    let unfinished = shard.unfinished.all().map(|row| row.keyspace);
    let own = shard.applied().map(|_| shard.current().row.keyspace);
    for keyspace in unfinished.chain(own) {
        let view = RowsView::of_keyspace(&store.rows.tables, keyspace);
        let mut chunk = ChunkBuilder::new(fingerprint.number, None, CHUNK_BYTES);
        let mut fits = true;
        view.scan_from(&fingerprint.first, &mut |row, value| {
            if row > &fingerprint.last[..] {
                return false;
            }
            fits = chunk.add(row, value);
            fits
        })?;
        let chunk = chunk.finish(None);
        if fits && (hash(&chunk) == fingerprint.hash || bug::is(Bug::OwnRowsUnchecked)) {
            return Ok(Some(chunk));
        }
    }
    Ok(None)
}
