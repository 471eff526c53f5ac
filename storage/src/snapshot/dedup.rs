//! Avoids transferring snapshot chunks whose rows the receiver already has. Rows at one entry are equal on all
//! replicas, and most are still equal many entries later. So data that came from a former leader, or from a time whose
//! log was purged since, need not be sent again.

use aws_lc_rs::digest::{SHA256, digest};
use bytes::Bytes;
use hansard_domain::bug::{self, Bug};

use super::format::{CHUNK_BYTES, Chunk, ChunkBuilder};
use crate::codec::CodecError;
use crate::error::StoreError;
use crate::shard::ShardStore;
use crate::state::RowsView;

/// The fingerprint of a chunk, by which a receiver recognises it among its own rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChunkPrint {
    /// Its number.
    pub number: u32,
    /// The key of its first row, led by the table.
    pub first: Vec<u8>,
    /// That of its last row.
    pub last: Vec<u8>,
    /// The SHA-256 of its bytes.
    pub hash: [u8; 32],
}

impl ChunkPrint {
    /// That of a chunk. None: it is the first or the last one, which say something of the whole snapshot and always travel.
    ///
    /// # Errors
    /// It is no chunk, or damaged.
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

/// See [`ShardStore::same_chunk`].
pub(crate) fn same_chunk(store: &ShardStore, print: &ChunkPrint) -> Result<Option<Bytes>, StoreError> {
    let shard = &store.rows.shard;
    // The one that is not taken in any further may be about to be set aside.
    let unfinished = shard.unfinished.all().map(|row| row.keyspace);
    let own = shard.applied().map(|_| shard.current().row.keyspace);
    for keyspace in unfinished.chain(own) {
        let view = RowsView::of_keyspace(&store.rows.tables, keyspace);
        let mut chunk = ChunkBuilder::new(print.number, None, CHUNK_BYTES);
        let mut fits = true;
        view.from(&print.first, &mut |row, value| {
            if row > &print.last[..] {
                return false;
            }
            fits = chunk.add(row, value);
            fits
        })?;
        let chunk = chunk.finish(None);
        if fits && (hash(&chunk) == print.hash || bug::is(Bug::OwnRowsUnchecked)) {
            return Ok(Some(chunk));
        }
    }
    Ok(None)
}
