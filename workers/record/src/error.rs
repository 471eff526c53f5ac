//! The errors that stop a worker.

use hansard_domain::ShardId;
use hansard_runtime::net::TlsError;

/// Why a worker cannot go on.
#[derive(Debug, thiserror::Error)]
pub enum RecordError {
    /// The certificate can't be used.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// An address is none.
    #[error(transparent)]
    Address(#[from] std::io::Error),
    /// A node refuses what it is asked, and will again.
    #[error("{node} refused the request: {why}")]
    Refused {
        /// The node's address.
        node: String,
        /// In its words.
        why: String,
    },
    /// No node could be asked for as long as was to be waited.
    #[error("no response within {waited_s} s; last error: {why}")]
    Unreachable {
        /// Seconds.
        waited_s: u64,
        /// What went wrong last.
        why: String,
    },
    /// The nodes are of another cluster than before.
    #[error(
        "the nodes now belong to cluster {found} instead of {known}: it was restored from a backup, or it is a \
         different cluster. Check with its operators, and restart this process if it was restored"
    )]
    Restored {
        /// The cluster of before.
        known: String,
        /// The one that is there now.
        found: String,
    },
    /// A shard goes on from a copy outside its office.
    #[error(
        "shard {shard} was failed over from a lost office, so the entries read most recently may have been \
         discarded: restart this process"
    )]
    Rescued {
        /// The shard.
        shard: ShardId,
    },
    /// What came is not what the record can hold.
    #[error("cannot read the audit log of shard {shard} at entry {index}: {why}")]
    Broken {
        /// The shard.
        shard: ShardId,
        /// The entry that was to come.
        index: u64,
        /// What is wrong.
        why: String,
    },
    /// Two processes go by one name.
    #[error(
        "another process has advanced the cursor of {worker} in shard {shard} to {index}, ahead of this process: \
         stop one of them"
    )]
    Doubled {
        /// The worker's name.
        worker: String,
        /// The shard.
        shard: ShardId,
        /// Where the cursor is.
        index: u64,
    },
    /// A shard's log begins later by now.
    #[error("the log of shard {shard} no longer goes back to entry {after}")]
    Purged {
        /// The shard.
        shard: ShardId,
        /// The entry after which it was to be read.
        after: u64,
    },
    /// The worker's own work failed.
    #[error("{0}")]
    Work(String),
}
