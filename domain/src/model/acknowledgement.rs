//! The rows for read confirmations. They are only an index: the room's entries are the proof.

use crate::base::wire::{CodecError, Reader};
use crate::model::field::{Field, coded};
use crate::model::row::Row;

coded! {
    /// A request to confirm a message. Times are in microseconds UTC.
    #[derive(Copy)]
    struct AckRequest {
        /// The seq of the latest entry that requested confirmation.
        requested_seq: u64,
        /// When confirmation was first requested.
        requested_us: i64,
        /// The deadline for confirming.
        due_us: i64,
        /// When the next reminder is due, or 0 for never.
        remind_us: i64,
        /// When the last reminder was sent, or 0 if there was none.
        reminded_us: i64,
        /// The number of users who have confirmed the message.
        count: u64,
    }
}

impl Row for AckRequest {}

coded! {
    /// A user's confirmation of a message, or a note that the user was only reminded, through their saved messages.
    #[derive(Copy)]
    struct Acknowledgement {
        /// The seq of the confirming entry, or 0 if the user was only reminded.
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
    /// The number of confirmation requests that a user has made on one day.
    #[derive(Copy)]
    #[allow(unreachable_pub, reason = "the macro makes all its structs public")]
    struct AckQuota {
        day: i64,
        count: u64,
    }
}

impl Row for AckQuota {}
