//! Reports a shard's backlog for reviewers and workers. The numbers identify no user, so the read is not recorded as an
//! audited access.

use hansard_domain::{Cursor, ReviewItem, ReviewReason, read};
use hansard_proto::{convert::timestamp, rpc::Status, v1};
use hansard_storage::{ShardRows, StoreError};

use super::{Read, ReadContext};
use crate::{
    metrics::workers,
    raft::blocking::blocking,
    rpc::{edge::compliance::audit, reply},
};

/// The maximum number of review queue scans for one response. Each scan covers 5,000 rows.
const MAX_QUEUE_SCANS: usize = 4;

impl Read for v1::GetBacklogRequest {
    async fn read(self, cx: &ReadContext<'_>) -> Result<v1::GetBacklogResponse, Status> {
        let (node, shard) = (cx.node, cx.shard()?);
        audit::check_officer(node, cx.caller).await?;
        let [held, passed] = shard.read(queued).await.map_err(reply::reading)?;
        let replica = node.member.host.replica(shard.id()).ok_or_else(|| reply::not_leader(None))?;
        let worker = |(stalled_us, Cursor { name, moved_us, .. }): (i64, Cursor)| v1::WorkerBacklog {
            name,
            still_seconds: u64::try_from(stalled_us / 1_000_000).unwrap_or(0),
            moved: Some(timestamp(moved_us)),
        };
        // A blocking read is acceptable, because there are only a few worker rows.
        let workers = blocking(|| workers::stalled_cursors(node, &replica)).into_iter().map(worker).collect();
        Ok(v1::GetBacklogResponse { held: Some(held), passed: Some(passed), workers })
    }
}

/// Counts the messages that wait for review: first those that are held, then those that were delivered.
fn queued(rows: &ShardRows) -> Result<[v1::ReviewBacklog; 2], StoreError> {
    let mut queued = [v1::ReviewBacklog::default(); 2];
    let mut count = |item: &ReviewItem| {
        let part = &mut queued[usize::from(item.reason != ReviewReason::Held)];
        // The queue is in order of age, so the first item is the oldest.
        part.oldest.get_or_insert_with(|| timestamp(item.written_us));
        part.messages += 1;
        false
    };
    let mut after = 0;
    for _ in 0..MAX_QUEUE_SCANS {
        let (_, Some(next)) = read::reviews(rows, false, after, 1, &mut count)? else { break };
        after = next;
    }
    Ok(queued)
}
