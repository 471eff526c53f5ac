//! `ClusterService.GetBacklog`: what waits for reviewers and workers, of all shards together.

use std::collections::BTreeMap;

use futures_util::{StreamExt, TryStreamExt, stream};
use hansard_proto::cluster::v1::node_call::Call;
use hansard_proto::cluster::v1::node_reply::Outcome;
use hansard_proto::cluster::v1::{Backlog, QueuedReviews, ReadBacklog};
use hansard_proto::convert::timestamp;
use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::{Fault, wrong_answer};

use super::Cx;

/// Shards that are asked at once.
const AT_ONCE: usize = 4;

pub(super) async fn get(cx: &Cx<'_>, _asked: v1::GetBacklogRequest) -> Result<v1::GetBacklogResponse, Fault> {
    let asks = (0..cx.edge.directory.shards()).map(|shard| async move {
        match cx.ask(Target::Ordinal(shard), Call::ReadBacklog(ReadBacklog {})).await? {
            Outcome::Backlog(told) => Ok(told),
            _ => Err(wrong_answer()),
        }
    });
    Ok(sum(stream::iter(asks).buffer_unordered(AT_ONCE).try_collect().await?))
}

fn sum(shards: Vec<Backlog>) -> v1::GetBacklogResponse {
    let reviews = |part: fn(&Backlog) -> Option<QueuedReviews>| {
        let queued = || shards.iter().filter_map(part).filter(|queued| queued.count > 0);
        let oldest = queued().map(|queued| queued.oldest_us).min().map(timestamp);
        Some(v1::ReviewBacklog { messages: queued().map(|queued| queued.count).sum(), oldest })
    };
    let mut workers: BTreeMap<&str, (i64, i64)> = BTreeMap::new();
    for cursor in shards.iter().flat_map(|shard| &shard.cursors) {
        let (still_us, moved_us) = workers.entry(&cursor.worker).or_default();
        (*still_us, *moved_us) = (cursor.still_us.max(*still_us), cursor.moved_us.max(*moved_us));
    }
    let worker = |(name, (still_us, moved_us)): (&str, (i64, i64))| v1::WorkerBacklog {
        name: name.to_owned(),
        still_seconds: still_us.unsigned_abs() / 1_000_000,
        moved: Some(timestamp(moved_us)),
    };
    v1::GetBacklogResponse {
        held: reviews(|shard| shard.held),
        passed: reviews(|shard| shard.passed),
        workers: workers.into_iter().map(worker).collect(),
    }
}

#[cfg(test)]
mod tests {
    use hansard_proto::cluster::v1::CursorBacklog;

    use super::*;

    #[test]
    fn a_worker_that_stands_still_in_one_shard_is_not_hidden_by_the_others() {
        let shard = |count, oldest_us, still_us, moved_us| Backlog {
            held: Some(QueuedReviews { count, oldest_us }),
            passed: None,
            cursors: vec![CursorBacklog { worker: "scan".into(), still_us, moved_us }],
        };
        let all = sum(vec![shard(0, 0, 0, 9), shard(2, 7, 300_000_000, 1), shard(1, 5, 0, 3)]);
        assert_eq!(all.held, Some(v1::ReviewBacklog { messages: 3, oldest: Some(timestamp(5)) }));
        assert_eq!(all.passed, Some(v1::ReviewBacklog::default()));
        let scan = v1::WorkerBacklog { name: "scan".into(), still_seconds: 300, moved: Some(timestamp(9)) };
        assert_eq!(all.workers, [scan]);
    }
}
