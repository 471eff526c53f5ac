//! A message that is sent later. Its text stands in an entry of the room, so that holds and erasure find it as they
//! find messages (ADR 33).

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
