//! The rows of messages that ask to be confirmed. They index the room's entries, which are the proof.

use crate::model::row::row;

row! {
    /// A message asks to be confirmed. Times are microseconds UTC.
    pub struct AckRequest {
        /// The entry that asked last.
        asked_seq: u64,
        /// When it was first asked for.
        asked_us: i64,
        /// Until when.
        due_us: i64,
        /// When people are reminded next; 0 for never.
        remind_us: i64,
        /// How many have confirmed it.
        count: u64,
    }
}

row! {
    /// Somebody has confirmed a message, or has it among their saved ones only to be reminded.
    pub struct Acknowledgement {
        /// The entry by which they confirmed it; 0 if they were only reminded.
        seq: u64,
        /// The time of that entry or reminder, microseconds UTC.
        time_us: i64,
    }
}

impl Acknowledgement {
    pub(crate) fn is_given(&self) -> bool {
        self.seq > 0
    }
}

row! {
    /// How often a person has asked for confirmations on a day.
    pub(crate) struct AckQuota {
        day: i64,
        count: u64,
    }
}
