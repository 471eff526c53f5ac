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

/// How long to wait for the leader: one round trip to it, and one from it to its quorum. After that the caller must ask
/// the leader directly.
const ANSWER: Duration = Duration::from_millis(500);

/// Reads rows no older than `max`, and says how old they are at most.
///
/// # Errors
/// The caller must ask the leader: the rows are too old, or the rules refuse the read and that refusal may be stale.
pub(super) async fn read<T: Send + 'static>(
    node: &Arc<Node>,
    replica: &Replica,
    max: Duration,
    read: impl FnOnce(&ShardRows) -> Result<Result<T, Refusal>, StoreError> + Send + 'static,
) -> Result<(T, Duration), Status> {
    // Not to wait for a question that is under way, and will get no answer.
    if node.member.view().is_some_and(|view| leader_contact::is_out_of_reach(&view, replica)) {
        return Err(reply::not_leader(None));
    }
    let age = replica
        .age_within(max, leader_contact::confirmed_index(&node.member, replica, ANSWER))
        .await
        .map_err(reply::reading)?;
    let known = Moment::now(&*node.member.seams.clock);
    let leader = replica.leadership().borrow().leader;
    let found = replica.read_applied(read).await.map_err(reply::reading)?;
    // A read may wait for its turn and for the disk.
    let age = age + known.elapsed(&*node.member.seams.clock);
    match found {
        Ok(found) if age <= max => Ok((found, age)),
        _ => Err(reply::not_leader(leader)),
    }
}

/// Waits until the local replica, leader or not, has applied everything that its shard acknowledged before the call.
///
/// # Errors
/// No leader could confirm the index to wait for.
pub(super) async fn catch_up(node: &Arc<Node>, replica: &Replica) -> Result<(), Status> {
    let index =
        leader_contact::confirmed_index(&node.member, replica, ANSWER).await.ok_or_else(|| reply::not_leader(None))?;
    let mut applied = replica.progress().applied();
    let reached = applied.wait_for(|(_, applied)| *applied >= index).await.map(drop);
    reached.map_err(|_| reply::reading(ReadError::Stopped))
}

/// The time before which a replica that is out of its leader's reach has everything, microseconds UTC.
///
/// # Errors
/// The leader can be reached, and is to be asked; or the rows are older than the office's lease.
pub(super) fn as_of_us(node: &Node, view: &MetaView, replica: &Replica) -> Result<i64, Status> {
    if !leader_contact::is_out_of_reach(view, replica) {
        return Err(reply::not_leader(replica.leadership().borrow().leader));
    }
    leader_contact::as_of_us(&node.member, view, replica).ok_or_else(|| status::from_refusal(Refusal::OutOfReach))
}

/// Reads the rows of a replica that is out of its leader's reach.
///
/// # Errors
/// The rules refuse the read. The person may have been let in since, so the reason is not told.
pub(super) async fn read_as_of<T: Send + 'static>(
    replica: &Replica,
    read: impl FnOnce(&ShardRows) -> Result<Result<T, Refusal>, StoreError> + Send + 'static,
) -> Result<T, Status> {
    replica.read_applied(read).await.map_err(reply::reading)?.map_err(|_| status::from_refusal(Refusal::OutOfReach))
}
