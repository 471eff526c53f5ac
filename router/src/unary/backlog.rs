//! `ClusterService.GetBacklog`: the pending work of reviewers and workers, summed over all shards.

use std::collections::BTreeMap;

use hansard_proto::v1;
use hansard_router_base::directory::Target;
use hansard_router_base::refuse::Fault;
use prost_types::Timestamp;

use super::{Cx, Serve, lists};

impl Serve for v1::GetBacklogRequest {
    async fn serve(self, cx: &Cx<'_>) -> Result<Self::Response, Fault> {
        let targets = (0..cx.edge.directory().shards()).map(Target::Ordinal).collect();
        Ok(sum(lists::read_all(cx, targets, &self).await?))
    }
}

fn sum(shards: Vec<v1::GetBacklogResponse>) -> v1::GetBacklogResponse {
    let by_time = |time: &Timestamp| (time.seconds, time.nanos);
    let reviews = |part: fn(&v1::GetBacklogResponse) -> Option<v1::ReviewBacklog>| {
        let queued = || shards.iter().filter_map(part);
        let oldest = queued().filter_map(|queued| queued.oldest).min_by_key(by_time);
        Some(v1::ReviewBacklog { messages: queued().map(|queued| queued.messages).sum(), oldest })
    };
    let mut workers: BTreeMap<&str, v1::WorkerBacklog> = BTreeMap::new();
    for worker in shards.iter().flat_map(|shard| &shard.workers) {
        let all = workers.entry(&worker.name).or_insert_with(|| worker.clone());
        all.still_seconds = all.still_seconds.max(worker.still_seconds);
        all.moved = all.moved.into_iter().chain(worker.moved).max_by_key(by_time);
    }
    v1::GetBacklogResponse {
        held: reviews(|shard| shard.held),
        passed: reviews(|shard| shard.passed),
        workers: workers.into_values().collect(),
    }
}

#[cfg(test)]
mod tests {
    use hansard_proto::convert::{optional_timestamp, timestamp};

    use super::*;

    #[test]
    fn worker_stalled_in_one_shard_is_reported_as_stalled() {
        let scan = |still_seconds, moved_us| v1::WorkerBacklog {
            name: "scan".into(),
            still_seconds,
            moved: Some(timestamp(moved_us)),
        };
        let shard = |messages, oldest_us, worker| v1::GetBacklogResponse {
            held: Some(v1::ReviewBacklog { messages, oldest: optional_timestamp(oldest_us) }),
            passed: None,
            workers: vec![worker],
        };
        let all = sum(vec![shard(0, 0, scan(0, 9)), shard(2, 7, scan(300, 1)), shard(1, 5, scan(0, 3))]);
        assert_eq!(all.held, Some(v1::ReviewBacklog { messages: 3, oldest: Some(timestamp(5)) }));
        assert_eq!(all.passed, Some(v1::ReviewBacklog::default()));
        assert_eq!(all.workers, [scan(300, 9)]);
    }
}
