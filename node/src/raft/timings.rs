//! Latencies of commit and apply, over all replicas of a node.

use hansard_storage::DurationHistogram;

#[derive(Debug, Default)]
pub struct Timings {
    /// The time from a leader's proposal of an entry until it is committed and applied on the leader.
    pub commits: DurationHistogram,
    /// The time to apply one group of entries and write their rows.
    pub applies: DurationHistogram,
}
