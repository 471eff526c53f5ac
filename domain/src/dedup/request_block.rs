//! A block holds the original outcomes of one user's requests in one scope, stored as one row. Clients generate
//! ascending ids, so all such requests in a batch need only one row.
//!
//! The key is the user, the scope and the last id. The value (version 2) is: version u8, number of requests u16, then
//! for each request in ascending order its id, a length u16 and the encoded [`DedupRow`]. Version 1 held a single
//! outcome. The blocks of a user and scope do not overlap, so an id can only be in the first block whose last id is not
//! below it.

use bytes::Bytes;

use crate::base::ids::RequestId;
use crate::base::wire::{CodecError, Reader};
use crate::dedup::DedupRow;
use crate::dedup::small_bytes::SmallBytes;

const VERSION: u8 = 2;
const WHAT: &str = "request block";
/// The size of the version and the request count.
const HEAD: usize = 3;
/// A block is full at this size. Blocks are kept small because an out-of-order id rewrites its block.
const FULL_BYTES: usize = 4 * 1_024;

/// The encoded outcomes of requests, sorted by request id.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct RequestBlock {
    first: RequestId,
    last: RequestId,
    count: u16,
    bytes: SmallBytes,
}

impl RequestBlock {
    pub(crate) fn new(id: RequestId, row: &[u8]) -> Self {
        let mut bytes = SmallBytes::default();
        bytes.extend(&[VERSION, 0, 0]);
        let mut block = Self { first: id, last: id, count: 0, bytes };
        block.add(id, row);
        block
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let items = items(bytes)?;
        let ids = items.first().zip(items.last()).map(|((first, _), (last, _))| (*first, *last));
        let (first, last) = ids.ok_or(CodecError::Malformed(WHAT))?;
        let mut stored = SmallBytes::default();
        stored.extend(bytes);
        Ok(Self { first, last, count: items.len() as u16, bytes: stored })
    }

    pub(crate) fn last(&self) -> RequestId {
        self.last
    }

    /// Whether `id` is between the block's lowest and highest ids, inclusive.
    pub(crate) fn spans(&self, id: RequestId) -> bool {
        (self.first..=self.last).contains(&id)
    }

    pub(crate) fn is_full(&self) -> bool {
        self.bytes.len() >= FULL_BYTES
    }

    /// Appends a request. Its id must be above all ids in the block.
    pub(crate) fn push(&mut self, id: RequestId, row: &[u8]) {
        assert!(id > self.last, "ids of a block ascend");
        self.last = id;
        self.add(id, row);
    }

    /// Inserts a request with an id below the highest. If the block was full, splits it and returns the lower half.
    pub(crate) fn insert(&mut self, id: RequestId, row: &[u8]) -> Result<Option<Self>, CodecError> {
        let full = self.is_full();
        let bytes = std::mem::take(&mut self.bytes);
        let mut all = items(&bytes)?;
        let at = all.partition_point(|(known, _)| *known < id);
        assert!(all.get(at).is_some_and(|(next, _)| *next > id), "the id is new, and not the last");
        all.insert(at, (id, row));
        let lower = if full { all.len() / 2 } else { 0 };
        let upper = all.split_off(lower);
        *self = Self::from_items(&upper).expect("the upper half has the last request");
        Ok(Self::from_items(&all))
    }

    pub(crate) fn get(&self, id: RequestId) -> Result<Option<DedupRow>, CodecError> {
        let items = items(&self.bytes)?;
        let found = items.binary_search_by_key(&id, |(known, _)| *known).ok();
        found.map(|at| DedupRow::decode(&Bytes::copy_from_slice(items[at].1))).transpose()
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Builds a block from requests with ascending ids. Returns `None` if there are none.
    pub(crate) fn from_items(items: &[(RequestId, &[u8])]) -> Option<Self> {
        let ((first, row), rest) = items.split_first()?;
        let mut block = Self::new(*first, row);
        rest.iter().for_each(|(id, row)| block.push(*id, row));
        Some(block)
    }

    fn add(&mut self, id: RequestId, row: &[u8]) {
        let len = u16::try_from(row.len()).expect("dedup rows are short");
        self.bytes.extend(id.as_bytes());
        self.bytes.extend(&len.to_be_bytes());
        self.bytes.extend(row);
        self.count = self.count.checked_add(1).expect("block size is bounded");
        self.bytes[1..HEAD].copy_from_slice(&self.count.to_be_bytes());
    }
}

/// Returns the request ids and encoded rows of a stored block. A valid block has at least one.
pub(crate) fn items(bytes: &[u8]) -> Result<Vec<(RequestId, &[u8])>, CodecError> {
    let mut r = Reader::new(bytes, WHAT);
    r.version(VERSION)?;
    let count = r.u16()?;
    let mut items: Vec<(RequestId, &[u8])> = Vec::with_capacity(usize::from(count).min(bytes.len() / 18));
    for _ in 0..count {
        let id = RequestId::from_bytes(r.array()?);
        let len = usize::from(r.u16()?);
        let row = r.take(len)?;
        if items.last().is_some_and(|(last, _)| *last >= id) {
            return Err(r.malformed());
        }
        items.push((id, row));
    }
    r.end()?;
    if items.is_empty() { Err(CodecError::Malformed(WHAT)) } else { Ok(items) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dedup::Fingerprint;
    use crate::proposal::outcome::Outcome;

    fn id(number: u8) -> RequestId {
        RequestId::from_bytes([number; 16])
    }

    fn encoded_row(seq: u64) -> Vec<u8> {
        DedupRow::encode(1, &Outcome::Committed { seq, time_us: 1, repeated: false }, &Fingerprint::Event, |_| {})
    }

    fn seq(block: &RequestBlock, number: u8) -> Option<u64> {
        block.get(id(number)).unwrap().map(|row| match row.outcome {
            Outcome::Committed { seq, .. } => seq,
            Outcome::Refused(_) => 0,
        })
    }

    #[test]
    fn out_of_order_request_is_inserted_and_found() {
        let mut block = RequestBlock::new(id(2), &encoded_row(2));
        block.push(id(6), &encoded_row(6));
        assert_eq!(block.insert(id(4), &encoded_row(4)), Ok(None));
        assert_eq!([2, 3, 4, 6, 7].map(|number| seq(&block, number)), [Some(2), None, Some(4), Some(6), None]);
        assert!(block.spans(id(2)) && block.spans(id(5)) && !block.spans(id(1)) && !block.spans(id(7)));
        assert_eq!(RequestBlock::decode(block.bytes()), Ok(block));
    }

    #[test]
    fn insert_splits_a_full_block() {
        let number = |n: u32| {
            let mut bytes = [0; 16];
            bytes[..4].copy_from_slice(&n.to_be_bytes());
            RequestId::from_bytes(bytes)
        };
        let mut block = RequestBlock::new(number(0), &encoded_row(0));
        let mut last = 0;
        while !block.is_full() {
            last += 2;
            block.push(number(last), &encoded_row(u64::from(last)));
        }
        let lower = block.insert(number(1), &encoded_row(1)).unwrap().expect("the lower half");
        assert!(lower.last() < block.first && !lower.is_full() && !block.is_full());
        assert_eq!(block.last(), number(last));
        assert_eq!(u32::from(lower.count + block.count), last / 2 + 2);
        assert!(lower.get(number(1)).unwrap().is_some());
    }

    #[test]
    fn corrupt_block_fails_to_decode() {
        let mut block = RequestBlock::new(id(2), &encoded_row(2));
        block.push(id(6), &encoded_row(6));
        let bytes = block.bytes().to_vec();
        assert!(RequestBlock::decode(&bytes[..bytes.len() - 1]).is_err());
        assert!(RequestBlock::decode(&[VERSION, 0, 0]).is_err());
        let mut swapped = bytes.clone();
        swapped[HEAD] = 9;
        assert!(RequestBlock::decode(&swapped).is_err(), "ids ascend");
        for at in 0..HEAD {
            let mut damaged = bytes.clone();
            damaged[at] ^= 1;
            assert!(RequestBlock::decode(&damaged).is_err(), "{at}");
        }
    }
}
