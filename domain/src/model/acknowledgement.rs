//! The rows of messages that ask to be confirmed. They index the room's entries, which are the proof.

use crate::base::wire::{CodecError, Reader};
use crate::model::field::{Field, coded};
use crate::model::row::Row;

coded! {
    /// A message asks to be confirmed. Times are microseconds UTC.
    #[derive(Copy)]
    struct AckRequest {
        /// The entry that asked last.
        asked_seq: u64,
        /// When it was first asked for.
        asked_us: i64,
        /// Until when.
        due_us: i64,
        /// When people are reminded next; 0 for never.
        remind_us: i64,
        /// When they were last; 0 for never.
        reminded_us: i64,
        /// How many have confirmed it.
        count: u64,
    }
}

impl Row for AckRequest {}

coded! {
    /// Somebody has confirmed a message, or has it among their saved ones only to be reminded.
    #[derive(Copy)]
    struct Acknowledgement {
        /// The entry by which they confirmed it; 0 if they were only reminded.
        seq: u64,
        /// The time of that entry or reminder, microseconds UTC.
        time_us: i64,
    }
}

impl Row for Acknowledgement {}

impl Acknowledgement {
    pub(crate) fn is_given(&self) -> bool {
        self.seq > 0
    }
}

coded! {
    /// How often a person has asked for confirmations on a day.
    #[derive(Copy)]
    #[allow(unreachable_pub, reason = "the macro makes all its structs public")]
    struct AckQuota {
        day: i64,
        count: u64,
    }
}

impl Row for AckQuota {}
