//! Reads with bounded staleness, served by the local replica whether or not it leads.

use std::{sync::Arc, time::Duration};

use hansard_domain::{Refusal, meta::MetaView};
use hansard_proto::{rpc::Status, status};
use hansard_runtime::Moment;
use hansard_storage::{ShardRows, StoreError};

use super::reply;
use crate::{
    member::leader_contact,
    shard::{ReadError, Replica},
    state::Node,
};

/// How long to wait for the leader to confirm a read index. This covers one round trip to the leader, and one from the
/// leader to its quorum. After that, the caller must send the read to the leader.
const CONFIRM_TIMEOUT: Duration = Duration::from_millis(500);

/// Reads rows that are no older than `max_staleness`, and returns an upper bound on their age.
///
/// # Errors
/// Redirects the caller to the leader if the rows are too old, or if the read is refused, since the refusal may be
/// stale.
pub(super) async fn read<T: Send + 'static>(
    node: &Arc<Node>,
    replica: &Replica,
    max_staleness: Duration,
    read: impl FnOnce(&ShardRows) -> Result<Result<T, Refusal>, StoreError> + Send + 'static,
) -> Result<(T, Duration), Status> {
    // The leader is unreachable, so do not wait for a pending confirmation that will never arrive.
    if node.member.view().is_some_and(|view| leader_contact::is_out_of_reach(&view, replica)) {
        return Err(reply::not_leader(None));
    }
    let age = replica
        .age_within(max_staleness, leader_contact::confirmed_index(&node.member, replica, CONFIRM_TIMEOUT))
        .await
        .map_err(reply::reading)?;
    let confirmed_at = Moment::now(&*node.member.seams.clock);
    let leader = replica.leadership().borrow().leader;
    let found = replica.read_applied(read).await.map_err(reply::reading)?;
    // Add the time that the read spent waiting in the queue and for the disk.
    let age = age + confirmed_at.elapsed(&*node.member.seams.clock);
    match found {
        Ok(found) if age <= max_staleness => Ok((found, age)),
        _ => Err(reply::not_leader(leader)),
    }
}

/// Waits until the local replica, leader or not, has applied everything that its shard acknowledged before the call.
///
/// # Errors
/// Fails if no leader confirms the index to wait for.
pub(super) async fn catch_up(node: &Arc<Node>, replica: &Replica) -> Result<(), Status> {
    let index = leader_contact::confirmed_index(&node.member, replica, CONFIRM_TIMEOUT)
        .await
        .ok_or_else(|| reply::not_leader(None))?;
    let mut applied = replica.progress().applied();
    let reached = applied.wait_for(|(_, applied)| *applied >= index).await.map(drop);
    reached.map_err(|_| reply::reading(ReadError::Stopped))
}

/// Returns the time up to which a replica that cannot reach its leader is complete, in microseconds UTC.
///
/// # Errors
/// Fails if the leader is reachable and should serve the read, or if the rows are older than the office's lease.
pub(super) fn as_of_us(node: &Node, view: &MetaView, replica: &Replica) -> Result<i64, Status> {
    if !leader_contact::is_out_of_reach(view, replica) {
        return Err(reply::not_leader(replica.leadership().borrow().leader));
    }
    leader_contact::as_of_us(&node.member, view, replica).ok_or_else(|| status::from_refusal(Refusal::OutOfReach))
}

/// Reads the rows of a replica that cannot reach its leader.
///
/// # Errors
/// Reports any refusal as `OutOfReach`, because the user may have been granted access since the rows were last updated.
pub(super) async fn read_as_of<T: Send + 'static>(
    replica: &Replica,
    read: impl FnOnce(&ShardRows) -> Result<Result<T, Refusal>, StoreError> + Send + 'static,
) -> Result<T, Status> {
    replica.read_applied(read).await.map_err(reply::reading)?.map_err(|_| status::from_refusal(Refusal::OutOfReach))
}
