//! Removes the operator-only parts from the cluster's status.

use crate::cluster::v1::Status;
use crate::levels::OLDER_PROGRAMS;

impl Status {
    /// Returns the status without node addresses, free disk space and shard progress. A shard's progress would reveal
    /// the activity in rooms of which the caller is not a member.
    #[must_use]
    pub fn for_non_operators(mut self) -> Self {
        for status in &mut self.nodes {
            status.disk_free = None;
            status.archive_problem.clear();
            status.node.iter_mut().for_each(|node| node.address.clear());
        }
        for shard in &mut self.shards {
            (shard.applied_index, shard.record_size) = (0, 0);
            shard.record_root.clear();
            shard.replicas.clear();
            (shard.measures, shard.archive) = (None, None);
        }
        self.survival = None;
        self.shard_advice.clear();
        self.older_peers.clear();
        if let Some(start) = self.upgrade_waits_for.find(OLDER_PROGRAMS) {
            self.upgrade_waits_for.truncate(start + OLDER_PROGRAMS.len());
        }
        self
    }
}
