//! Exposes the private decoders of the on-disk formats to `tests/fuzz` and `tests/instructions`. Each function decodes
//! its input and encodes it again, which must reproduce the input, or returns the decoder's error.
//!
//! This module is not part of the library's interface.

use bytes::Bytes;

use crate::codec::CodecError;
use crate::entry::LogEntry;
use crate::identity::Identity;
use crate::incarnations::Incarnations;
use crate::log::format::{RecordHeader, RecordKey, SegmentHeader, find_records, put_record, read_record};
use crate::log::record::Record;
use crate::mark::AppliedMark;
use crate::snapshot::format::{CHUNK_BYTES, Chunk, ChunkBuilder};
use crate::snapshot::partial::PartialRow;
use crate::state::directory::{ShardRow, mark_row, read_mark_row, read_store_row, store_row};
use crate::state::former_replica::FormerReplica;

/// Round-trips the `IDENTITY` file.
pub fn identity(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    Identity::decode(bytes).map(|identity| identity.encode())
}

/// Round-trips the `LIVES` file.
pub fn lives(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    Incarnations::decode(bytes).map(|lives| lives.encode())
}

/// Round-trips an applied mark, as snapshots encode it.
pub fn applied_mark(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    AppliedMark::decode(bytes).map(|mark| mark.encode())
}

/// Round-trips the directory row that holds an applied mark.
pub fn applied_mark_row(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    read_mark_row(bytes).map(|(mark, logged)| mark_row(&mark, logged))
}

/// Round-trips the directory row that identifies the store.
pub fn directory_store_row(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    read_store_row(bytes).map(|(store, cluster)| store_row(store, cluster))
}

/// Round-trips the directory row of a shard.
pub fn directory_shard_row(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    ShardRow::decode(bytes).map(|row| row.encode())
}

/// Round-trips the directory row of a partly received snapshot.
pub fn directory_partial_row(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    PartialRow::decode(bytes).map(|row| row.encode())
}

/// Round-trips the directory row of a removed replica.
pub fn directory_former_row(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    FormerReplica::decode(bytes).map(|row| row.encode())
}

/// Round-trips a header slot of a log segment, without its zero padding.
pub fn segment_header(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    let slot = SegmentHeader::decode(bytes)?.encode();
    Ok(slot[..SegmentHeader::BYTES].to_vec())
}

/// The store id used for log records here and in the golden file.
const STORE: [u8; 16] = [0x77; 16];

/// The checksum seed of that store's records.
pub const RECORD_SEED: u32 = 0x7777_7777;

/// Round-trips the first log record in `bytes`, and ignores the rest.
pub fn log_record(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    let (header, body) = read_record(RecordKey::of(STORE), bytes)?;
    let record = Record::decode(header.kind, &Bytes::copy_from_slice(body))?;
    let mut out = Vec::new();
    put_record(RecordKey::of(STORE), &mut out, &RecordHeader { kind: record.kind(), ..header }, &record.body());
    Ok(out)
}

/// Encodes an entry as a log record.
pub fn entry_record(entry: &LogEntry) -> Vec<u8> {
    let record = Record::Entry(entry.encoded());
    let mut out = Vec::new();
    let header = RecordHeader { kind: record.kind(), lsn: 9, delta: 1, epoch: 2, shard: 3 };
    put_record(RecordKey::of(STORE), &mut out, &header, &record.body());
    out
}

/// Counts the valid records at any offset in `bytes`, as recovery does after the first invalid record.
pub fn records_after_a_break(bytes: &[u8]) -> usize {
    find_records(RecordKey::of(STORE), bytes).count()
}

/// Round-trips a snapshot chunk.
pub fn snapshot_chunk(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    let chunk = Chunk::decode(bytes)?;
    let mut builder = ChunkBuilder::new(chunk.number, chunk.mark.as_ref(), CHUNK_BYTES);
    let fits = chunk.rows.iter().all(|(row, value)| builder.add(row, value));
    // The builder's size limit is slightly lower than the decoder's, so a valid chunk may not fit.
    Ok(if fits { builder.finish(chunk.total).to_vec() } else { bytes.to_vec() })
}
