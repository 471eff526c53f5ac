//! A message that is sent later. Its text stands in an entry of the room, so that holds and erasure find it as they
//! find messages (ADR 33).

use crate::base::ids::RequestId;
use crate::base::wire::{CodecError, Reader};
use crate::model::field::{Field, coded};
use crate::model::row::Row;

coded! {
    /// How a scheduled message stands. A row of [`crate::Table::Scheduled`] is a list of these.
    #[derive(Copy)]
    struct Schedule {
        /// The entry with its text.
        seq: u64,
        /// That entry's time, microseconds UTC.
        written_us: i64,
        /// When it is to be sent.
        due_us: i64,
        /// The number of the refusal that it met then; 0 while it waits.
        refusal: u16,
    }
}

impl Row for Schedule {}

/// How the request id of a scheduled message begins. It is low, since clients' ids ascend with the time, and are known
/// to be new without a read only while none is above them.
const MARKER: &[u8; 8] = b"\0\0\0later";

impl RequestId {
    /// The id by which every leader sends the message that this entry has scheduled, so that it is sent once.
    pub fn of_scheduled(seq: u64) -> Self {
        let mut id = [0; 16];
        id[..8].copy_from_slice(MARKER);
        id[8..].copy_from_slice(&seq.to_be_bytes());
        Self::from_bytes(id)
    }

    /// The entry that has scheduled the message with this id. A client can use such an id too, so a proof needs that
    /// entry as well.
    pub fn scheduled_seq(&self) -> Option<u64> {
        self.as_bytes().strip_prefix(MARKER)?.first_chunk().copied().map(u64::from_be_bytes)
    }
}
