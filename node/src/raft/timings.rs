//! Latencies of commit and apply, over all replicas of a node.

use hansard_storage::Durations;

/// The commit and apply latencies of all shards on a node.
#[derive(Debug, Default)]
pub struct Timings {
    /// From a leader's proposal of an entry until a quorum has it and it is applied here.
    pub commits: Durations,
    /// Applying entries that are committed together, and writing their rows.
    pub applies: Durations,
}
