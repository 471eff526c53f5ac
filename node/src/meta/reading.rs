//! Reads the state of `meta` that users need to sign in and send messages, even in an isolated office.

use hansard_storage::{ShardRows, StoreError};

use crate::{
    member::ClusterMember,
    shard::{LeaseState, ReadError},
};

/// Whether this node's office is isolated from `meta` and its lease has not expired.
pub(crate) fn is_isolated(node: &ClusterMember) -> bool {
    matches!(node.host.lease_state(), Some(LeaseState::Isolated { .. }))
}

/// Reads the rows of `meta` with a quorum check or, while the office is isolated, from the possibly stale local state.
/// Code that erases data or shows the audit log must not use stale rows, and reads the replica directly.
pub(crate) async fn read<T: Send + 'static>(
    node: &ClusterMember,
    read: impl FnOnce(&ShardRows) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, ReadError> {
    let replica = node.host.meta().ok_or(ReadError::NotLeader { leader: None })?;
    if is_isolated(node) { replica.read_applied(read).await } else { replica.read(read).await }
}
