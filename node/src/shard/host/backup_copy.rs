//! A lost shard's copy from a backup, which waits on one node until the shard is declared lost (ADR 51).
//!
//! The copy's log ends in term 0, in which no leader writes. It therefore ranks below every surviving replica. It joins
//! no Raft group unless it becomes the successor.

use hansard_storage::{LogPosition, ShardStore};

pub(crate) const TERM: u64 = 0;

/// Whether a log that ends here is that of a backup copy. In a replica's log, only entry 0 has that term.
pub(crate) fn ends_at((term, index): LogPosition) -> bool {
    term == TERM && index > 0
}

/// Whether a store has entries that a leader wrote.
pub(crate) fn is_replica(store: &ShardStore) -> bool {
    store.log().bounds().last.is_some_and(|(term, _)| term > TERM)
        || store.rows().applied().is_some_and(|mark| mark.term > TERM)
}
