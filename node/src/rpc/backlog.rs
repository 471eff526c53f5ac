//! How much waits in a shard for reviewers and workers. The numbers name no person, so reading them is not recorded as
//! a look.

use std::sync::Arc;

use hansard_domain::{Cursor, ReviewItem, ReviewReason, read};
use hansard_proto::{cluster::v1 as wire, rpc::Status};
use hansard_storage::{ShardRows, StoreError};

use super::{audit, calls::Principal, reply};
use crate::{metrics::workers, raft::blocking::blocking, shard::ShardHandle, state::Node};

/// Reads of the queue for one answer, of 5,000 rows each.
const READS: usize = 4;

/// Reads a shard's backlog.
pub(super) async fn read(node: &Arc<Node>, shard: &ShardHandle, principal: Principal) -> Result<wire::Backlog, Status> {
    audit::check_officer(node, principal).await?;
    let [held, passed] = shard.read(queued).await.map_err(reply::reading)?;
    let keeper = node.member.host.replica(shard.id()).ok_or_else(|| reply::not_leader(None))?;
    let cursor = |(still_us, Cursor { name, moved_us, .. })| wire::CursorBacklog { worker: name, still_us, moved_us };
    // They are a few rows.
    let cursors = blocking(|| workers::standing(node, &keeper)).into_iter().map(cursor).collect();
    Ok(wire::Backlog { held: Some(held), passed: Some(passed), cursors })
}

/// What is held, and what has passed.
fn queued(rows: &ShardRows) -> Result<[wire::QueuedReviews; 2], StoreError> {
    let mut queued = [wire::QueuedReviews::default(); 2];
    let mut count = |item: &ReviewItem| {
        let part = &mut queued[usize::from(item.why != ReviewReason::Held)];
        // The oldest comes first.
        if part.count == 0 {
            part.oldest_us = item.written_us;
        }
        part.count += 1;
        false
    };
    let mut after = 0;
    for _ in 0..READS {
        let (_, Some(next)) = read::reviews(rows, false, after, 1, &mut count)? else { break };
        after = next;
    }
    Ok(queued)
}
