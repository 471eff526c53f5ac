//! Reads what people need of `meta` to come in and to talk, also in an office that is cut off from it.

use hansard_storage::{ShardRows, StoreError};

use crate::{
    member::ClusterMember,
    shard::{ReadError, Standing},
};

/// Whether this node's office is cut off from `meta`, and within its lease.
pub(crate) fn is_alone(node: &ClusterMember) -> bool {
    matches!(node.host.standing(), Some(Standing::Alone { .. }))
}

/// Reads `meta`'s rows as a quorum has confirmed them; while the office is alone, as they were last heard of. Whatever
/// erases, or shows the record, must not go by rows that old, and reads the replica itself.
///
/// # Errors
/// Those of [`Replica::read`](crate::shard::Replica::read).
pub(crate) async fn read<T: Send + 'static>(
    node: &ClusterMember,
    read: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, ReadError> {
    let replica = node.host.meta().ok_or(ReadError::NotLeader { leader: None })?;
    if is_alone(node) { replica.read_applied(read).await } else { replica.read(read).await }
}
