//! Reads with bounded staleness, served by the local replica whether or not it leads.

use std::{sync::Arc, time::Duration};

use hansard_domain::{NodeId, Refusal, ShardId};
use hansard_proto::{cluster::v1 as wire, convert::bytes, rpc::Status};
use hansard_runtime::Moment;
use hansard_storage::{ShardRows, StoreError};

use super::reply;
use crate::{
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
    let age = replica.age_within(max, confirmed(node, replica)).await.map_err(reply::reading)?;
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
    let index = confirmed(node, replica).await.ok_or_else(|| reply::not_leader(None))?;
    let mut applied = replica.progress().applied();
    let reached = applied.wait_for(|(_, applied)| *applied >= index).await.map(drop);
    reached.map_err(|_| reply::reading(ReadError::Stopped))
}

/// How far the shard's leader has applied, a quorum having confirmed it.
async fn confirmed(node: &Arc<Node>, replica: &Replica) -> Option<u64> {
    match index(replica).await {
        Ok(index) => Some(index),
        Err(ReadError::NotLeader { leader }) => {
            let asked = ask(node, replica.id(), leader?);
            tokio::time::timeout(ANSWER, asked).await.ok().flatten()
        }
        Err(_) => None,
    }
}

/// How far this replica has applied, a quorum having confirmed that it leads.
///
/// # Errors
/// Those of [`Replica::read_index`].
pub(super) async fn index(replica: &Replica) -> Result<u64, ReadError> {
    replica.read_index().await?;
    let (_, index) = *replica.progress().applied().borrow();
    Ok(index)
}

async fn ask(node: &Arc<Node>, shard: ShardId, leader: NodeId) -> Option<u64> {
    let mut peer = node.member.peer_clients.client(&node.member.lookup(leader)?.address).ok()?;
    let request = wire::ReadIndexRequest { shard: bytes(shard), cluster: node.member.binding.to_wire() };
    let answer = peer.read_index(request).await.ok()?.into_inner();
    answer.done.then_some(answer.index)
}
