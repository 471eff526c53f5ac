//! The on-disk format of a log segment: two header slots, followed by synced batches of records.
//!
//! The header slots are one block each and are written alternately, so a torn write damages at most one. Each batch
//! starts on a new block and is padded with zeros, so acked bytes are never rewritten, and no block has to be read
//! before it is written.
//!
//! Each record carries a gapless log sequence number (LSN), its distance from the first record of its batch, and the
//! epoch, which counts how often the log has been opened. Together these distinguish a torn last batch, which was never
//! acked, from corruption.

use std::cell::LazyCell;

use super::checksums::Checksums;
use crate::codec::{CodecError, Cursor};

/// Alignment of batches and header slots, in bytes.
pub(crate) const BLOCK: u64 = 4096;
/// The offset of a segment's first batch.
pub(crate) const DATA_START: u64 = 2 * BLOCK;
pub(crate) const RECORD_HEADER: usize = 32;
/// The format version of segments and records.
pub(crate) const VERSION: u8 = 2;

const SEGMENT_MAGIC: &[u8; 4] = b"HSEG";

/// The magic bytes and checksum seed of one store's records. Both derive from the store's random id, which clients
/// never learn. Messages appear verbatim in the log, so a sender who could forge a record inside a message could make
/// the log look damaged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RecordKey {
    magic: [u8; 2],
    seed: u32,
}

impl RecordKey {
    pub(crate) fn of(store: [u8; 16]) -> Self {
        let [a, b, c, d, e, f, ..] = store;
        Self { magic: [a, b], seed: u32::from_be_bytes([c, d, e, f]) }
    }

    /// Returns the checksum of a record's header, up to its checksum field.
    fn header_crc(self, bytes: &[u8]) -> u32 {
        crc32c::crc32c_append(self.seed, &bytes[..RECORD_HEADER - 4])
    }
}

/// A segment's header. It includes the tail mark, which records how far the log has been synced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SegmentHeader {
    /// The id of the store that owns the log.
    pub(crate) store: [u8; 16],
    pub(crate) segment: u64,
    /// Incremented with each header write. The valid slot with the higher counter is current.
    pub(crate) counter: u64,
    /// The number of times that the log has been opened.
    pub(crate) epoch: u32,
    /// The tail mark: all records up to this LSN have been synced. 0 if there are none.
    pub(crate) synced: u64,
    /// The oldest segment that is still needed.
    pub(crate) first_live: u64,
    /// Whether the next segment is in use.
    pub(crate) next: bool,
}

impl SegmentHeader {
    /// The header's size without padding: magic, version, store id, five numbers, a flag and the checksum.
    pub(crate) const BYTES: usize = 4 + 1 + 16 + 8 + 8 + 4 + 8 + 8 + 1 + 4;

    /// Encodes one slot, padded to a full block so that writing it requires no read.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(BLOCK as usize);
        out.extend_from_slice(SEGMENT_MAGIC);
        out.push(VERSION);
        out.extend_from_slice(&self.store);
        out.extend_from_slice(&self.segment.to_be_bytes());
        out.extend_from_slice(&self.counter.to_be_bytes());
        out.extend_from_slice(&self.epoch.to_be_bytes());
        out.extend_from_slice(&self.synced.to_be_bytes());
        out.extend_from_slice(&self.first_live.to_be_bytes());
        out.push(u8::from(self.next));
        let crc = crc32c::crc32c(&out);
        out.extend_from_slice(&crc.to_be_bytes());
        out.resize(BLOCK as usize, 0);
        out
    }

    pub(crate) fn decode(slot: &[u8]) -> Result<Self, CodecError> {
        let mut cursor = Cursor::new(slot);
        if cursor.take(4)? != SEGMENT_MAGIC {
            return Err(CodecError::Range);
        }
        cursor.version(VERSION)?;
        let header = Self {
            store: cursor.array()?,
            segment: cursor.u64()?,
            counter: cursor.u64()?,
            epoch: cursor.u32()?,
            synced: cursor.u64()?,
            first_live: cursor.u64()?,
            next: cursor.flag()?,
        };
        if cursor.u32()? != crc32c::crc32c(&slot[..Self::BYTES - 4]) {
            return Err(CodecError::Checksum);
        }
        Ok(header)
    }

    /// Returns the offset of the slot to which this header is written.
    pub(crate) fn slot(&self) -> u64 {
        (self.counter % 2) * BLOCK
    }
}

/// The fixed-size part of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RecordHeader {
    pub(crate) kind: u8,
    /// The log sequence number. It starts at 1, and has no gaps across segments.
    pub(crate) lsn: u64,
    /// Distance from the first record of the batch.
    pub(crate) delta: u32,
    pub(crate) epoch: u32,
    /// The shard's node-local number, or 0 for records that belong to no shard.
    pub(crate) shard: u32,
}

impl RecordHeader {
    /// Returns the LSN of the first record of this record's batch.
    pub(crate) fn batch(&self) -> u64 {
        self.lsn - u64::from(self.delta)
    }
}

/// Appends a record: `magic ‖ version ‖ kind ‖ body length ‖ lsn ‖ delta ‖ epoch ‖ shard ‖ CRC32C ‖ body`. The checksum
/// covers the preceding fields and the body.
pub(crate) fn put_record(key: RecordKey, out: &mut Vec<u8>, header: &RecordHeader, body: &[u8]) {
    let start = out.len();
    out.extend_from_slice(&key.magic);
    out.push(VERSION);
    out.push(header.kind);
    out.extend_from_slice(&(body.len() as u32).to_be_bytes());
    out.extend_from_slice(&header.lsn.to_be_bytes());
    out.extend_from_slice(&header.delta.to_be_bytes());
    out.extend_from_slice(&header.epoch.to_be_bytes());
    out.extend_from_slice(&header.shard.to_be_bytes());
    let crc = crc32c::crc32c_append(key.header_crc(&out[start..]), body);
    out.extend_from_slice(&crc.to_be_bytes());
    out.extend_from_slice(body);
}

/// A parsed record whose checksum has not been verified.
struct RawRecord<'a> {
    header: RecordHeader,
    crc: u32,
    body: &'a [u8],
}

fn read_raw(key: RecordKey, bytes: &[u8]) -> Result<RawRecord<'_>, CodecError> {
    let mut cursor = Cursor::new(bytes);
    if cursor.take(2)? != key.magic {
        return Err(CodecError::Range);
    }
    cursor.version(VERSION)?;
    let kind = cursor.u8()?;
    let len = cursor.u32()? as usize;
    let header =
        RecordHeader { kind, lsn: cursor.u64()?, delta: cursor.u32()?, epoch: cursor.u32()?, shard: cursor.u32()? };
    let crc = cursor.u32()?;
    let body = cursor.take(len)?;
    if header.lsn == 0 || u64::from(header.delta) >= header.lsn {
        return Err(CodecError::Range);
    }
    Ok(RawRecord { header, crc, body })
}

/// Reads the record at the front of `bytes`.
pub(crate) fn read_record(key: RecordKey, bytes: &[u8]) -> Result<(RecordHeader, &[u8]), CodecError> {
    let raw = read_raw(key, bytes)?;
    if raw.crc != crc32c::crc32c_append(key.header_crc(bytes), raw.body) {
        return Err(CodecError::Checksum);
    }
    Ok((raw.header, raw.body))
}

/// Finds every valid record in `bytes`, at any offset. Recovery uses this to search the data after the first invalid
/// record.
pub(crate) fn find_records(key: RecordKey, bytes: &[u8]) -> impl Iterator<Item = RecordHeader> + '_ {
    // A new segment is mostly zeros. Searching for the version byte skips them quickly, without computing checksums.
    let checksums = LazyCell::new(|| Checksums::new(bytes));
    let starts = memchr::memchr_iter(VERSION, bytes).filter_map(move |at| at.checked_sub(key.magic.len()));
    starts.filter(move |at| bytes[*at..].starts_with(&key.magic)).filter_map(move |at| {
        let raw = read_raw(key, &bytes[at..]).ok()?;
        let body = at + RECORD_HEADER..at + RECORD_HEADER + raw.body.len();
        (raw.crc == checksums.append(key.header_crc(&bytes[at..]), body)).then_some(raw.header)
    })
}

pub(crate) fn align(offset: u64) -> u64 {
    offset.next_multiple_of(BLOCK)
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: RecordKey = RecordKey { magic: *b"HR", seed: 0x0bad_cafe };

    #[test]
    fn segment_header_matches_golden_file() {
        let header = SegmentHeader {
            store: [0x11; 16],
            segment: 3,
            counter: 7,
            epoch: 2,
            synced: 0x0102_0304,
            first_live: 2,
            next: true,
        };
        let slot = header.encode();
        crate::golden::check("segment_header", &slot[..72]);
        assert_eq!(slot.len() as u64, BLOCK);
        assert_eq!(SegmentHeader::decode(&slot), Ok(header));
        assert_eq!(header.slot(), BLOCK);
    }

    #[test]
    fn record_round_trips_and_detects_flipped_bits() {
        let header = RecordHeader { kind: 4, lsn: 9, delta: 2, epoch: 1, shard: 5 };
        let mut bytes = Vec::new();
        put_record(KEY, &mut bytes, &header, b"body");
        assert_eq!(read_record(KEY, &bytes), Ok((header, &b"body"[..])));
        for bit in 0..bytes.len() * 8 {
            let mut damaged = bytes.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert!(read_record(KEY, &damaged).is_err(), "bit {bit}");
        }
        let mut noisy = vec![b'H'; 13];
        noisy.extend_from_slice(&bytes);
        assert_eq!(find_records(KEY, &noisy).collect::<Vec<_>>(), vec![header]);
    }

    // Promise bad-input-is-refused.
    #[test]
    fn fake_record_headers_are_skipped_quickly() {
        // Messages could contain such fake headers, each claiming a body of several MiB. Checksumming each body
        // separately would take minutes.
        let mut noisy = Vec::new();
        while noisy.len() < 8 << 20 {
            let claimed = ((8 << 20) - noisy.len() as u32).saturating_sub(RECORD_HEADER as u32);
            noisy.extend_from_slice(b"HR\x02\x04");
            noisy.extend_from_slice(&claimed.to_be_bytes());
            noisy.extend_from_slice(&[1; RECORD_HEADER - 8]);
        }
        let record = RecordHeader { kind: 4, lsn: 9, delta: 2, epoch: 1, shard: 5 };
        put_record(KEY, &mut noisy, &record, &[7; 1_000]);
        let started = thread_cpu_time();
        assert_eq!(find_records(KEY, &noisy).collect::<Vec<_>>(), vec![record]);
        let took = thread_cpu_time() - started;
        assert!(took < std::time::Duration::from_secs(5), "{took:?}");
    }

    #[test]
    fn record_of_another_store_is_rejected() {
        let header = RecordHeader { kind: 4, lsn: 9, delta: 2, epoch: 1, shard: 5 };
        let mut bytes = Vec::new();
        put_record(KEY, &mut bytes, &header, b"body");
        for other in [RecordKey { seed: KEY.seed + 1, ..KEY }, RecordKey { magic: *b"RH", ..KEY }] {
            assert!(read_record(other, &bytes).is_err());
            assert_eq!(find_records(other, &bytes).next(), None);
        }
        assert_eq!(RecordKey::of(*b"HR\x0b\xad\xca\xfe0123456789"), KEY);
    }

    /// Returns this thread's CPU time, which other load on the machine does not affect.
    fn thread_cpu_time() -> std::time::Duration {
        let stat = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap();
        std::time::Duration::from_nanos(stat.split(' ').next().unwrap().parse().unwrap())
    }
}
