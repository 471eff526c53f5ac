//! The background jobs of a room shard.

pub(crate) mod admissions;
pub(crate) mod partitions;
mod sweep;

use super::handle::ShardHandle;

impl ShardHandle {
    /// Starts the shard's jobs, which run until it stops.
    #[expect(
        clippy::disallowed_methods,
        reason = "the jobs `shard-sweep`, `rule-enforcement`, `admissions`, `cuts` and `beyond`"
    )]
    pub(super) fn start_jobs(&self) {
        tokio::spawn(self.clone().sweep());
        tokio::spawn(self.clone().enforce_policy());
        tokio::spawn(self.clone().admit_members());
        tokio::spawn(self.clone().record_partitions());
        tokio::spawn(self.guard.clone().release_responses());
    }
}
