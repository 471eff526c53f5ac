//! The search worker, which indexes the audit log as it grows, and answers searches from the index.

use std::panic::AssertUnwindSafe;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use hansard_domain::ShardId;
use hansard_domain::part::Part;
use hansard_domain::read::RecordEntry;
use hansard_record::{Record, RecordError, ShardInfo, Until, Worker, answer_searches};
use hansard_runtime::Clock;
use tokio::task::block_in_place;
use tokio::time::interval;

use crate::error::SearchError;
use crate::index::Index;
use crate::service::SearchService;

const COMMIT_CHECK_INTERVAL: Duration = Duration::from_millis(100);

const PURGE_CHECK_INTERVAL: Duration = Duration::from_secs(60);

struct Indexer {
    name: String,
    part: Part,
    index: Arc<Index>,
    clock: Arc<dyn Clock>,
}

impl Worker for Indexer {
    fn name(&self) -> &str {
        &self.name
    }

    fn follows(&self, shard: &ShardInfo) -> bool {
        shard.is_in(self.part)
    }

    async fn start_index(&self, shard: ShardId) -> Result<Option<u64>, RecordError> {
        Ok(Some(block_in_place(|| self.index.next(shard))))
    }

    async fn process(&self, shard: ShardId, entries: Vec<RecordEntry>) -> Result<(), RecordError> {
        block_in_place(|| self.index.add(shard, &entries)).map_err(|error| RecordError::Work(error.to_string()))
    }

    fn on_caught_up(&self, shard: ShardId) {
        self.index.on_caught_up(shard, self.clock.now_us());
    }
}

/// Maintains an index of the shards of `part` in `folder`, and answers searches as that part of the worker `name`,
/// until the future is dropped.
///
/// # Errors
/// Fails on the first unrecoverable error. Committed progress is kept, and the next run resumes from it.
pub async fn run(
    record: Record,
    name: &str,
    part: Part,
    folder: &Path,
    clock: Arc<dyn Clock>,
) -> Result<(), SearchError> {
    // Tantivy panics on files that were damaged after they were opened.
    let run = AssertUnwindSafe(follow(record, name, part, folder, clock)).catch_unwind();
    run.await.unwrap_or(Err(SearchError::Damaged))
}

async fn follow(
    record: Record,
    name: &str,
    part: Part,
    folder: &Path,
    clock: Arc<dyn Clock>,
) -> Result<(), SearchError> {
    let mut cluster = record.cluster().await?;
    // After a forced failover, the index may be ahead of the audit log. Adding the failover terms to the cluster id
    // forces a rebuild.
    for term in record.failovers().await?.values() {
        cluster = format!("{cluster}+{term}");
    }
    let (shards, full_name) = (record.shards_in(part).await?, part.worker_name(name));
    let followed = |shard| shard == ShardId::META || shards.contains(&shard);
    let index = Arc::new(block_in_place(|| Index::open_for(folder, &cluster, followed))?);
    shards.iter().for_each(|shard| index.track(*shard));
    let indexer = Indexer { name: full_name.clone(), part, index: index.clone(), clock: clock.clone() };
    let service = Arc::new(SearchService::new(record.clone(), part, index.clone(), clock.clone()));
    let committing = async {
        let (mut commit_timer, mut purge_timer) = (interval(COMMIT_CHECK_INTERVAL), interval(PURGE_CHECK_INTERVAL));
        loop {
            tokio::select! {
                _ = commit_timer.tick() => block_in_place(|| index.commit_if_due(clock.now_us()))?,
                _ = purge_timer.tick() => block_in_place(|| index.purge_if_due())?,
            }
        }
    };
    tokio::select! {
        worked = hansard_record::run(&record, Arc::new(indexer), Until::Stopped) => worked.map(drop)?,
        answered = answer_searches(&record, &full_name, service.clone()) => answered?,
        never = record.forget_former_parts(name, part) => match never {},
        () = service.index_failed.notified() => return Err(SearchError::Damaged),
        failed = committing => return failed,
    }
    Ok(())
}
