//! The errors that stop a worker.

use hansard_domain::ShardId;
use hansard_runtime::net::TlsError;

#[derive(Debug, thiserror::Error)]
pub enum RecordError {
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error(transparent)]
    Address(#[from] std::io::Error),
    /// A node refused the request, and a retry would not help.
    #[error("{node} refused the request: {why}")]
    Refused {
        /// The node's address.
        node: String,
        why: String,
    },
    /// No node responded within the retry timeout.
    #[error("no response within {waited_s} s; last error: {why}")]
    Unreachable { waited_s: u64, why: String },
    /// The nodes report a different cluster id than before.
    #[error(
        "the nodes now belong to cluster {found} instead of {known}: it was restored from a backup, or it is a \
         different cluster. Check with its operators, and restart this process if it was restored"
    )]
    Restored {
        /// The previous cluster id.
        known: String,
        /// The current cluster id.
        found: String,
    },
    /// A shard has resumed from an off-site replica after a forced failover.
    #[error(
        "shard {shard} was failed over from a lost office, so the entries read most recently may have been \
         discarded: restart this process"
    )]
    FailedOver { shard: ShardId },
    /// A node sent an entry that is invalid or out of sequence.
    #[error("cannot read the audit log of shard {shard} at entry {index}: {why}")]
    Broken {
        shard: ShardId,
        /// The index of the expected entry.
        index: u64,
        why: String,
    },
    /// Two processes use the same worker name.
    #[error(
        "another process has advanced the cursor of {worker} in shard {shard} to {index}, ahead of this process: \
         stop one of them"
    )]
    DuplicateWorker {
        worker: String,
        shard: ShardId,
        /// The cursor's stored position.
        index: u64,
    },
    /// The requested entries have been purged from a shard's Raft log.
    #[error("the log of shard {shard} no longer goes back to entry {after}")]
    Purged {
        shard: ShardId,
        /// The index after which the log was to be read.
        after: u64,
    },
    /// The worker's own processing failed.
    #[error("{0}")]
    Work(String),
}
