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
}

impl Admission {
    /// Of the replica with this log, which is not admitted yet.
    pub fn new(log: ShardLog) -> Admission {
        Admission { admitted: Arc::default(), log }
    }

    /// Admits the replica, or has it hold still: it serves reads of what it has, and that is all.
    pub fn set(&self, admitted: bool) {
        self.admitted.store(admitted, Ordering::Relaxed);
    }

    /// Whether it may vote, and say what it has.
    pub fn is_admitted(&self) -> bool {
        // Nothing else is guarded by it.
        self.admitted.load(Ordering::Relaxed)
    }

    /// Whether it may ask for votes: not while it has less than the replica that was here before.
    pub(super) fn may_stand(&self) -> bool {
        self.is_admitted() && self.log.floor().is_none()
    }

    /// A candidate whose log ends before this entry gets no vote of it; none once its own log says as much.
    pub fn floor(&self) -> Option<LogId> {
        self.log.floor().map(|(term, index)| log_id(term, index))
    }
}
