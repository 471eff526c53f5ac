//! Controls whether this node's replica of a shard may take part in consensus.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hansard_storage::ShardLog;

use super::types::{LogId, log_id};

/// The admission state of one replica, shared between clones.
#[derive(Clone)]
pub struct Admission {
    admitted: Arc<AtomicBool>,
    log: ShardLog,
    /// The term in which the shard resumed after its last forced failover, or 0.
    failover_term: u64,
}

impl Admission {
    /// Creates the admission state of the replica that owns `log`. The replica is initially not admitted.
    pub fn new(log: ShardLog, failover_term: u64) -> Admission {
        Admission { admitted: Arc::default(), log, failover_term }
    }

    /// Admits or suspends the replica. A suspended replica only serves reads of its local data.
    pub fn set(&self, admitted: bool) {
        self.admitted.store(admitted, Ordering::Relaxed);
    }

    /// Whether the replica may vote and acknowledge entries.
    pub fn is_admitted(&self) -> bool {
        // `Relaxed` suffices, because the flag guards no other data.
        self.admitted.load(Ordering::Relaxed)
    }

    /// Returns the replica's newest term, if it is admitted. The term rises before the replica grants a vote in it.
    pub(crate) fn term(&self) -> Option<u64> {
        self.log.vote().filter(|_| self.is_admitted()).map(|vote| vote.term)
    }

    /// Whether the replica may stand for election. It may not while its log is behind the log of the replica that it
    /// replaced on this node. Nor may it while its log ends before a forced failover, because that log lists outdated
    /// voters.
    pub(super) fn may_campaign(&self) -> bool {
        self.is_admitted()
            && self.log.former_log_end().is_none()
            && self.log.bounds().last.map_or(0, |(term, _)| term) >= self.failover_term
    }

    /// Returns the log id that a candidate's log must reach to get this replica's vote, or `None` once this replica's
    /// own log has reached it.
    pub fn min_candidate_log_id(&self) -> Option<LogId> {
        self.log.former_log_end().map(|(term, index)| log_id(term, index))
    }
}
