//! Converts the cluster's status, in one form for operators and one for everyone else.

use crate::cluster::v1::Status;

impl Status {
    /// Without what is for operators: where nodes are, and how far each shard is, which tells how much is said in rooms
    /// that one is not in.
    #[must_use]
    pub fn for_everybody(mut self) -> Self {
        for status in &mut self.nodes {
            status.disk_free = None;
            status.node.iter_mut().for_each(|node| node.address.clear());
        }
        for shard in &mut self.shards {
            (shard.applied_index, shard.record_size) = (0, 0);
            shard.record_root.clear();
            shard.replicas.clear();
            shard.measures = None;
        }
        self
    }
}
