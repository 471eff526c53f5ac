//! A block holds the entries that one batch added to a room. It is stored as one row, because the storage engine's cost
//! is per row and history is read in ranges.
//!
//! The key is the room and the seq of the last entry, so one seek finds the block that contains a seq. The value
//! (version 3) is: version u8, number of entries u16, the first entry's time and actor as [`Common`], then each entry's
//! length u32 and encoded [`EventRow`]. Version 1 held a single entry, and version 2 had no common fields.

use std::ops::Range;

use bytes::Bytes;

use crate::audit_log::event::{Common, EventRow};
use crate::base::wire::{CodecError, Reader, Write};

const VERSION: u8 = 3;
const WHAT: &str = "entry block";
/// The size of the version and the entry count.
const HEAD: usize = 3;
/// A block is full at this size. Blocks are kept small because an edit rewrites its block, and a history page reads
/// entire blocks.
const FULL_BYTES: usize = 32 * 1_024;

/// Consecutive entries of a room, encoded.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct EventBlock {
    first: u64,
    count: u16,
    bytes: Vec<u8>,
}

impl EventBlock {
    pub(crate) fn new(first: u64) -> Self {
        Self::new_in(Vec::new(), first)
    }

    /// Like [`Self::new`], but reuses the allocation of `bytes`.
    pub(crate) fn new_in(mut bytes: Vec<u8>, first: u64) -> Self {
        bytes.clear();
        bytes.put_array(&[VERSION, 0, 0]);
        Self { first, count: 0, bytes }
    }

    /// Decodes a stored block whose last entry has the seq `last`.
    pub(crate) fn decode(last: u64, bytes: &[u8]) -> Result<Self, CodecError> {
        let count = ranges(bytes)?.len();
        let count = u16::try_from(count).map_err(|_| CodecError::Malformed(WHAT))?;
        Ok(Self { first: first(last, usize::from(count))?, count, bytes: bytes.to_vec() })
    }

    pub(crate) fn last(&self) -> u64 {
        self.first + u64::from(self.count) - 1
    }

    pub(crate) fn contains(&self, seq: u64) -> bool {
        seq >= self.first && seq - self.first < u64::from(self.count)
    }

    pub(crate) fn is_full(&self) -> bool {
        self.bytes.len() >= FULL_BYTES
    }

    /// Appends the entry with the next seq.
    pub(crate) fn push(&mut self, row: &EventRow) {
        self.bytes.reserve(Common::BYTES + 4 + row.max_encoded_len());
        if self.count == 0 {
            Common::of(row).encode_to(&mut self.bytes);
        }
        let common = self.common().expect("inserted above");
        let start = self.bytes.len();
        self.bytes.put_array(&[0; 4]);
        row.encode_to(&common, &mut self.bytes);
        let len = u32::try_from(self.bytes.len() - start - 4).expect("content is bounded");
        self.bytes[start..start + 4].copy_from_slice(&len.to_be_bytes());
        self.count = self.count.checked_add(1).expect("block size is bounded");
        self.bytes[1..HEAD].copy_from_slice(&self.count.to_be_bytes());
    }

    /// Returns the entry with this seq. Panics if the block does not contain it.
    pub(crate) fn get(&self, seq: u64) -> Result<EventRow, CodecError> {
        EventRow::decode(&self.common()?, &Bytes::copy_from_slice(&self.bytes[self.range_of(seq)?]))
    }

    /// Returns all entries in ascending order of seq.
    pub(crate) fn entries(&self) -> Result<Vec<(u64, EventRow)>, CodecError> {
        decode_events(self.last(), &Bytes::copy_from_slice(&self.bytes))
    }

    /// Replaces the entry with this seq. Panics if the block does not contain it.
    pub(crate) fn replace(&mut self, seq: u64, row: &EventRow) -> Result<(), CodecError> {
        let range_of = self.range_of(seq)?;
        let mut item = Vec::with_capacity(range_of.len() + 16);
        row.encode_to(&self.common()?, &mut item);
        let len = u32::try_from(item.len()).expect("content is bounded");
        self.bytes[range_of.start - 4..range_of.start].copy_from_slice(&len.to_be_bytes());
        self.bytes.splice(range_of, item);
        Ok(())
    }

    pub(crate) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }

    fn common(&self) -> Result<Common, CodecError> {
        Common::decode(&mut Reader::new(&self.bytes[HEAD..], WHAT))
    }

    fn range_of(&self, seq: u64) -> Result<Range<usize>, CodecError> {
        assert!(self.contains(seq), "seq {seq} is not in the block {}..={}", self.first, self.last());
        Ok(ranges(&self.bytes)?.swap_remove((seq - self.first) as usize))
    }
}

/// Decodes the entries of a stored block whose last seq is `last`, in ascending order. Their contents share the `bytes`
/// buffer.
pub fn decode_events(last: u64, bytes: &Bytes) -> Result<Vec<(u64, EventRow)>, CodecError> {
    let ranges = ranges(bytes)?;
    let common = Common::decode(&mut Reader::new(&bytes[HEAD..], WHAT))?;
    let seqs = first(last, ranges.len())?..;
    seqs.zip(ranges).map(|(seq, range)| Ok((seq, EventRow::decode(&common, &bytes.slice(range))?))).collect()
}

/// The location of an entry and its salt in a stored block, for a store that keeps salts and contents separate from the
/// other fields.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Secret {
    /// The entry's byte range. Its length precedes it as a u32.
    pub entry: Range<usize>,
    /// The offset of the 32-byte salt, which is followed only by the content's envelope. `None` if both were erased.
    pub salt: Option<usize>,
}

/// Locates the entries of a stored block, in ascending order. Each entry is parsed only up to its salt, so the contents
/// may have a different form and length.
///
/// # Errors
/// Fails if `bytes` is not a valid block.
pub fn secrets(bytes: &[u8]) -> Result<Vec<Secret>, CodecError> {
    let ranges = ranges(bytes)?;
    let common = Common::decode(&mut Reader::new(&bytes[HEAD..], WHAT))?;
    let secret = |entry: Range<usize>| {
        let salt = EventRow::salt_offset(&common, &bytes[entry.clone()])?;
        Ok(Secret { salt: salt.map(|at| entry.start + at), entry })
    };
    ranges.into_iter().map(secret).collect()
}

fn first(last: u64, count: usize) -> Result<u64, CodecError> {
    last.checked_sub(count as u64 - 1).filter(|first| *first > 0).ok_or(CodecError::Malformed(WHAT))
}

/// Returns the byte range of each entry. A valid block has at least one.
fn ranges(bytes: &[u8]) -> Result<Vec<Range<usize>>, CodecError> {
    let mut r = Reader::new(bytes, WHAT);
    r.version(VERSION)?;
    let count = r.u16()?;
    if count == 0 {
        return Err(r.malformed());
    }
    r.take(Common::BYTES)?;
    let mut ranges = Vec::with_capacity(usize::from(count).min(bytes.len() / 4));
    for _ in 0..count {
        let len = u32::from_be_bytes(r.array()?) as usize;
        let start = bytes.len() - r.rest().len();
        r.take(len)?;
        ranges.push(start..start + len);
    }
    r.end()?;
    Ok(ranges)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::PersonId;
    use crate::crypto::envelope::Body;
    use crate::model::content::Content;
    use crate::testkit::{BOB, row};

    fn block() -> EventBlock {
        let mut block = EventBlock::new(7);
        ["a", "bb", "ccc"].iter().for_each(|text| block.push(&row(&Content::text(*text))));
        block
    }

    #[test]
    fn entries_are_found_by_seq_and_replaced() {
        let mut block = block();
        assert_eq!((block.last(), block.contains(6), block.contains(7), block.contains(10)), (9, false, true, false));
        assert_eq!(block.get(8), Ok(row(&Content::text("bb"))));
        block.replace(8, &row(&Content::text("a longer one"))).unwrap();
        let stored = Bytes::from(block.clone().into_bytes());
        assert_eq!(EventBlock::decode(9, &stored), Ok(block));
        let seqs: Vec<_> = decode_events(9, &stored).unwrap();
        assert_eq!(seqs[1], (8, row(&Content::text("a longer one"))));
        assert_eq!((seqs[0].0, seqs[2].clone()), (7, (9, row(&Content::text("ccc")))));
    }

    #[test]
    fn common_fields_are_stored_once_per_block() {
        let first = row(&Content::text("a"));
        let (later, other) = (EventRow { time_us: 3, ..first.clone() }, EventRow { actor: BOB, ..first.clone() });
        let mut block = EventBlock::new(1);
        [&first, &first, &later, &other].into_iter().for_each(|row| block.push(row));
        block.replace(1, &other).unwrap();
        let stored = Bytes::from(block.into_bytes());
        let read: Vec<EventRow> = decode_events(4, &stored).unwrap().into_iter().map(|(_, row)| row).collect();
        assert_eq!(read, [other.clone(), first, later, other]);
        let ids = |id: &PersonId| stored.windows(16).filter(|bytes| bytes == id.as_bytes()).count();
        assert_eq!((ids(&read[1].actor), ids(&BOB)), (1, 2));
    }

    #[test]
    fn secrets_locates_salt_and_content_at_entry_end() {
        let kept = row(&Content::text("bb"));
        let erased = EventRow { body: Body::Erased(kept.commitment()), ..kept.clone() };
        let mut block = EventBlock::new(1);
        [&kept, &erased].into_iter().for_each(|row| block.push(row));
        let bytes = block.into_bytes();
        let found = secrets(&bytes).unwrap();
        let Body::Kept { salt, content } = kept.body else { panic!("the body is not erased") };
        let mut secret = salt.0.to_vec();
        content.encode(&mut secret);
        assert_eq!(bytes[found[0].salt.unwrap()..found[0].entry.end], secret);
        assert_eq!((found[1].salt, found[1].entry.end), (None, bytes.len()));
    }

    #[test]
    fn corrupt_block_fails_to_decode() {
        let bytes = block().into_bytes();
        assert!(EventBlock::decode(2, &bytes).is_err(), "there is no seq 0");
        assert!(EventBlock::decode(9, &bytes[..bytes.len() - 1]).is_err());
        assert!(EventBlock::decode(9, &[VERSION, 0, 0]).is_err());
        for at in 0..HEAD {
            let mut damaged = bytes.clone();
            damaged[at] ^= 1;
            assert!(decode_events(9, &damaged.into()).is_err(), "{at}");
        }
    }
}
