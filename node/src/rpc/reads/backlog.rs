//! How much waits in a shard for reviewers and workers. The numbers name no person, so reading them is not recorded as
//! a look.

use hansard_domain::{Cursor, ReviewItem, ReviewReason, read};
use hansard_proto::{convert::timestamp, rpc::Status, v1};
use hansard_storage::{ShardRows, StoreError};

use super::{Read, ReadContext};
use crate::{
    metrics::workers,
    raft::blocking::blocking,
    rpc::{audit, reply},
};

/// Reads of the queue for one answer, of 5,000 rows each.
const READS: usize = 4;

impl Read for v1::GetBacklogRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetBacklogResponse, Status> {
        let (node, shard) = (cx.node, cx.shard()?);
        audit::check_officer(node, cx.who).await?;
        let [held, passed] = shard.read(queued).await.map_err(reply::reading)?;
        let keeper = node.member.host.replica(shard.id()).ok_or_else(|| reply::not_leader(None))?;
        let worker = |(still_us, Cursor { name, moved_us, .. }): (i64, Cursor)| v1::WorkerBacklog {
            name,
            still_seconds: u64::try_from(still_us / 1_000_000).unwrap_or(0),
            moved: Some(timestamp(moved_us)),
        };
        // They are a few rows.
        let workers = blocking(|| workers::standing(node, &keeper)).into_iter().map(worker).collect();
        Ok(v1::GetBacklogResponse { held: Some(held), passed: Some(passed), workers })
    }
}

/// What is held, and what has passed.
fn queued(rows: &ShardRows) -> Result<[v1::ReviewBacklog; 2], StoreError> {
    let mut queued = [v1::ReviewBacklog::default(); 2];
    let mut count = |item: &ReviewItem| {
        let part = &mut queued[usize::from(item.why != ReviewReason::Held)];
        // The oldest comes first.
        part.oldest.get_or_insert_with(|| timestamp(item.written_us));
        part.messages += 1;
        false
    };
    let mut after = 0;
    for _ in 0..READS {
        let (_, Some(next)) = read::reviews(rows, false, after, 1, &mut count)? else { break };
        after = next;
    }
    Ok(queued)
}
