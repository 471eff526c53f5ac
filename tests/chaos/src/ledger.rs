//! A sample of the acked messages, used to verify a cluster that was built from a backup or from disks. The audit log
//! has no holes, so the oldest and newest message of a room imply all messages between them.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::files::File;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AckedMessage {
    pub(crate) seq: u64,
    pub(crate) text: String,
}

/// The oldest and the newest item of a sequence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Ends<T> {
    pub(crate) oldest: T,
    pub(crate) newest: T,
}

impl<T: Clone> Ends<T> {
    fn of(only: &T) -> Self {
        Self { oldest: only.clone(), newest: only.clone() }
    }
}

/// A snapshot of the ledger.
#[derive(Debug, Clone, Default)]
pub(crate) struct Acked {
    pub(crate) rooms: BTreeMap<String, Ends<AckedMessage>>,
    pub(crate) files: Option<Ends<File>>,
}

impl Acked {
    /// Keeps only each room's oldest message, for when newer data may be missing.
    pub(crate) fn oldest(mut self) -> Self {
        self.rooms.values_mut().for_each(|ends| *ends = Ends::of(&ends.oldest));
        Self { files: None, ..self }
    }
}

/// The sample, shared by all senders.
#[derive(Debug, Default)]
pub(crate) struct Ledger(Mutex<Acked>);

impl Ledger {
    fn lock(&self) -> MutexGuard<'_, Acked> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn record_message(&self, room: &str, message: AckedMessage) {
        let mut acked = self.lock();
        let ends = acked.rooms.entry(room.to_owned()).or_insert_with(|| Ends::of(&message));
        if message.seq > ends.newest.seq {
            ends.newest = message;
        }
    }

    pub(crate) fn record_file(&self, file: &File) {
        self.lock().files.get_or_insert_with(|| Ends::of(file)).newest = file.clone();
    }

    pub(crate) fn snapshot(&self) -> Acked {
        self.lock().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newest_message_has_highest_seq_regardless_of_ack_order() {
        let (ledger, message) = (Ledger::default(), |seq: u64| AckedMessage { seq, text: seq.to_string() });
        [3, 9, 7].into_iter().for_each(|seq| ledger.record_message("room", message(seq)));
        assert_eq!(ledger.snapshot().rooms["room"], Ends { oldest: message(3), newest: message(9) });
        assert_eq!(ledger.snapshot().oldest().rooms["room"], Ends::of(&message(3)));
    }
}
