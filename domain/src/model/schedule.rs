//! Scheduled messages. The text is stored in an entry of the room, so that legal holds and erasure treat it like any
//! message (ADR 33).

use crate::base::wire::{CodecError, Reader};
use crate::model::field::{Field, coded};
use crate::model::row::Row;

coded! {
    /// The state of a scheduled message. A row of [`crate::Table::Scheduled`] is a list of these.
    #[derive(Copy)]
    struct Schedule {
        /// The seq of the entry that holds the text.
        seq: u64,
        /// The time of the entry that holds the text, in microseconds UTC.
        written_us: i64,
        /// When the message is to be sent.
        due_us: i64,
        /// The number of the `Refusal` if sending failed, or 0 while the message is pending.
        refusal: u16,
    }
}

impl Row for Schedule {}
