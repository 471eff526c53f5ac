//! Whether this node's replica of a shard may take part in its group's decisions.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hansard_storage::ShardLog;

use super::types::{LogId, log_id};

/// The admission of one replica. Clones share it.
#[derive(Clone)]
pub struct Admission {
    admitted: Arc<AtomicBool>,
    log: ShardLog,
    /// The term in which the shard went on after its last rescue, or 0.
    rescued_term: u64,
}

impl Admission {
    /// Creates the admission of the replica with this log. It starts out not admitted.
    pub fn new(log: ShardLog, rescued_term: u64) -> Admission {
        Admission { admitted: Arc::default(), log, rescued_term }
    }

    /// Admits or suspends the replica. A suspended replica only serves reads of what it has.
    pub fn set(&self, admitted: bool) {
        self.admitted.store(admitted, Ordering::Relaxed);
    }

    /// Whether the replica may vote and acknowledge entries.
    pub fn is_admitted(&self) -> bool {
        // `Relaxed` suffices, because the flag guards no other data.
        self.admitted.load(Ordering::Relaxed)
    }

    /// Whether the replica may stand for election. It may not while its log is behind that of the replica it replaced
    /// on this node, nor while its log ends before a rescue, and so names voters that are none any more.
    pub(super) fn may_stand(&self) -> bool {
        self.is_admitted()
            && self.log.floor().is_none()
            && self.log.bounds().last.map_or(0, |(term, _)| term) >= self.rescued_term
    }

    /// This replica denies its vote to a candidate whose log ends before this entry. `None` once its own log reaches
    /// that far.
    pub fn floor(&self) -> Option<LogId> {
        self.log.floor().map(|(term, index)| log_id(term, index))
    }
}
