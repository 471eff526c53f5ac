//! Some of what was acked so far, to look for in a cluster that was made from a backup or from disks. A record has no
//! holes, so the oldest and the newest of each room stand for all between.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::files::File;

/// A message that was acked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Said {
    pub(crate) seq: u64,
    pub(crate) text: String,
}

/// The oldest and the newest of something.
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

/// What was acked until some moment.
#[derive(Debug, Clone, Default)]
pub(crate) struct Acked {
    pub(crate) rooms: BTreeMap<String, Ends<Said>>,
    pub(crate) files: Option<Ends<File>>,
}

impl Acked {
    /// Without the newest, which may be missing.
    pub(crate) fn oldest(mut self) -> Self {
        self.rooms.values_mut().for_each(|ends| *ends = Ends::of(&ends.oldest));
        Self { files: None, ..self }
    }
}

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct Ledger(Mutex<Acked>);

impl Ledger {
    fn lock(&self) -> MutexGuard<'_, Acked> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A message was acked.
    pub(crate) fn said(&self, room: &str, said: Said) {
        let mut acked = self.lock();
        let ends = acked.rooms.entry(room.to_owned()).or_insert_with(|| Ends::of(&said));
        if said.seq > ends.newest.seq {
            ends.newest = said;
        }
    }

    /// One with a file was.
    pub(crate) fn sent(&self, file: &File) {
        self.lock().files.get_or_insert_with(|| Ends::of(file)).newest = file.clone();
    }

    /// What was acked until now.
    pub(crate) fn now(&self) -> Acked {
        self.lock().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_is_that_with_the_highest_seq_whichever_ack_comes_last() {
        let (ledger, said) = (Ledger::default(), |seq: u64| Said { seq, text: seq.to_string() });
        [3, 9, 7].into_iter().for_each(|seq| ledger.said("room", said(seq)));
        assert_eq!(ledger.now().rooms["room"], Ends { oldest: said(3), newest: said(9) });
        assert_eq!(ledger.now().oldest().rooms["room"], Ends::of(&said(3)));
    }
}
